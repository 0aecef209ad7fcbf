"""Host loops inside the process of the tests."""

from unittest.mock import patch

from splitbrain.cluster.ray_fabric.hosts import host_loop


def begin_here(loop, origin_ns):
    """Start a loop's nodes in this thread, and leave the thread's scheduler slice and the garbage collector alone."""
    with patch.object(host_loop, "tune_for_latency"):
        loop._begin(origin_ns)


def close_loops(loops, context):
    """Close what ended loops leave to the exit of their process: the wake-up pipe, and after a failure their files."""
    for loop in loops:
        if loop.failure is not None and loop.up.is_set():
            loop._end()
        loop._waker.close()
        loop.lag_meter.close()
    context.destroy(linger=0)

"""Host loops inside the process of the tests."""


def close_loops(loops, context):
    """Close what ended loops leave to the exit of their process: the wake-up pipe, and after a failure their files."""
    for loop in loops:
        if loop.failure is not None and loop.up.is_set():
            loop._end()
        loop._waker.close()
    context.destroy(linger=0)

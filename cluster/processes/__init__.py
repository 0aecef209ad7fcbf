"""Other programs as the processes of nodes, in containers made of unprivileged Linux namespaces.

Read `container.py` first: it is the host's side of a container. `preflight.py` checks that the machine can run a
system, and `environment.py` has the variables of its commands. `logs.py` keeps their output, and `data_folder.py`
removes their files. `resets.py` and `wall_clock.py` apply faults from the host's side. These run inside a container:

    init.py          process 1, which starts, signals and reaps the others
    executions.py    follows a shell command that runs once
    file_damage.py   damages files, for `bit_rot`
    namespaces.py    creates the namespaces
    private_folders.py   gives it its own /tmp and /run
    device.py        creates the network device
    fsyncs.py        delays or fails the sync calls that `sync_filter.py` holds
    sync_tracker.py  reports them to `disk/`, the model of what a loss of power leaves
    outside_writes.py    names the files that a server changes outside its node
    callers.py       reads the arguments of a held call
    agent.py         the process that runs a `Connection`: it probes a server, or makes a client's calls
    probe_schedule.py    the pauses between its probes
    thread_pool.py   the threads of its calls
    mistakes.py      separates the bugs of a `Connection` from the errors that faults cause
    clients/         the connections of the built-in systems

`executables.py` says why a server can't be started, and `node_files.py` copies its folder at the end of a run.
`distinct_lines.py` collects the kinds of lines in the logs, and `stack_traces.py` finds the exception of a crash.
`watched_lines.py` reports the lines that a schedule waits for.
`failpoints.py` names the moments between a server's system calls.

`program.py` starts the nodes of `system: program`, which need no container. `virtual/` has the containers of
`clock: virtual`. Both get virtual time from the stepper: `lockstep.c`, with its system calls in `stepper/`.
`bundle/` runs a server from its container image, on either clock.
"""

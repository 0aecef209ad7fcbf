"""Real servers on the simulator (`clock: virtual`). Read `container.py` first, and then `cluster.py`.

- A node: `container` joins its `stepper`, `commands`, `agent_channel`, `disk` and `network`.
- Its system calls: `failpoints` counts them, and halts it before one.
- Its TCP: `connection` turns `socket_frames` into `packets`, and back.
- What it starts with: `environment`, `search_paths`, `image`, `set_up` and `set_up_files`.
- A run: `cluster` joins the nodes to the loop after their `boot`, `control` applies faults, and `transcript` has logs.

The system calls are emulated in C; begin with `../lockstep.c`.
"""

/* SIGSTOP and SIGCONT, whether a process sends them or the caller pauses all.
 *
 * On Linux a stop takes each thread out of its call. Most calls restart after SIGCONT. Those that signal(7) lists under
 * stop signals fail with EINTR, and a transfer returns what it has moved. So their results are fixed at the stop,
 * whatever comes during it. A handler says in `wait.stop_effect` which kind its call is. */
#pragma once

#include "../family.h"

/* Call this after sending SIGSTOP or SIGCONT to a thread or its process. */
void set_stopped(struct thread *receiver, bool is_stopped);

/* The start and the end of a pause. */
void stop_all(void);
void continue_all(void);

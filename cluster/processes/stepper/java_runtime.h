/* A thread that never waits would starve the JVM's compiler, and stay interpreted. With -Xbatch it waits for it.
 *
 * The option is an argument and not in JAVA_TOOL_OPTIONS: other programs would see that variable, scripts may replace
 * it, and the JVM announces it on standard error. */
#pragma once

#include "threads.h"

/* Returns the argument that a program needs before its first one, or NULL. `environment` is the address of its envp. */
const char *java_argument(struct thread *thread, uint64_t environment);

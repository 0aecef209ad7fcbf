/* Preparing each program that a process executes, before its first instruction. */
#pragma once

#include "threads.h"

/* Edits the auxiliary vector: replaces the vDSO, or else hides it, and seeds AT_RANDOM. Gives a JVM its option. */
void prepare_image(struct thread *thread);

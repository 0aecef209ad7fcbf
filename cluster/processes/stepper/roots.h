/* A node with an image has processes with two roots: the machine's, and the image's (see bundle/root.py). We take the
 * root of the process that we work for, so that each path and each link means to us what it means to that process. */
#pragma once

#include "threads.h"

#define IMAGE_ROOT "/run/splitbrain/image/root"

/* These do nothing in a node without an image. */
void use_root_of(const struct process *process);
void use_machines_root(void);

/* The command line. */
#pragma once

#include "linux.h"

struct options {
    uint64_t seed;
    bool traces; /* each trapped call is printed on standard error */
    bool is_node;
    bool has_strict_files; /* the setting `strict_files` */
    bool has_image;        /* a node's server runs in one */
    uint32_t address;      /* a node's IPv4 address, in host byte order */
    const char *host_name; /* of a node */
    const char *hosts;     /* the text of a node's /etc/hosts */
    char **operands;       /* a program's command, or the pairs of paths of a node's
                              mounts; ends with NULL */
    const char **shared;   /* the paths of the machine that a node may change */
    size_t shared_count;
    bool keeps_java_arguments; /* the setting `java_batch` is false */
};

extern struct options options;

#define NODE_FOLDER "/run/node" /* a node's disk and working folder */

/* Exits if they are wrong. */
void parse_options(int count, char **arguments);

#include "options.h"

#include "buffer.h"

#include <arpa/inet.h>

struct options options;

[[noreturn]] static void exit_with_usage(void) {
    fputs("usage: lockstep [-tj] SEED PROGRAM [ARGUMENT...]\n"
          "       lockstep [-tjfr] [-w SHARED_PATH]... -n HOST_NAME -a ADDRESS -h HOSTS SEED [PATH_IN_NODE "
          "PATH_ON_MACHINE]...\n",
          stderr);
    exit(2);
}

void parse_options(int count, char **arguments) {
    options.hosts = "";
    options.shared = (const char **)allocate(count * sizeof *options.shared);
    for (int option; (option = getopt(count, arguments, "+tjfrw:n:a:h:")) != -1;) {
        if (option == 't') options.traces = true;
        else if (option == 'j') options.keeps_java_arguments = true;
        else if (option == 'f') options.has_strict_files = true;
        else if (option == 'r') options.has_image = true;
        else if (option == 'w') options.shared[options.shared_count++] = optarg;
        else if (option == 'n') options.host_name = optarg;
        else if (option == 'a') options.address = ntohl(inet_addr(optarg));
        else if (option == 'h') options.hosts = optarg;
        else exit_with_usage();
    }
    options.is_node = options.host_name != NULL;
    if (count - optind < (options.is_node ? 1 : 2)) exit_with_usage();
    options.seed = strtoull(arguments[optind], NULL, 10);
    options.operands = arguments + optind + 1;
}

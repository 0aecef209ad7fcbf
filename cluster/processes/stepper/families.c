#include "family.h"

/* A family that emulates a kind of descriptor comes before `transfer_family`, which handles any kind. */
// clang-format off
#define EACH_FAMILY(DO) \
    DO(root_family) \
    DO(limit_family) \
    DO(outside_family) \
    DO(failpoint_family) \
    DO(delivery_family) \
    DO(kill_family) \
    DO(signalfd_family) \
    DO(timer_family) \
    DO(timerfd_family) \
    DO(lock_family) \
    DO(tcp_family) \
    DO(connections_family) \
    DO(socket_options_family) \
    DO(tcp_streams_family) \
    DO(udp_family) \
    DO(local_socket_family) \
    DO(inode_family) \
    DO(open_family) \
    DO(file_write_family) \
    DO(sync_family) \
    DO(aio_family) \
    DO(file_time_family) \
    DO(file_status_family) \
    DO(link_family) \
    DO(program_file_family) \
    DO(machine_family) \
    DO(cpuid_family) \
    DO(clock_family) \
    DO(fault_handler_family) \
    DO(go_runtime_family) \
    DO(sleep_family) \
    DO(random_family) \
    DO(process_family) \
    DO(futex_family) \
    DO(polling_family) \
    DO(named_pipe_family) \
    DO(transfer_family) \
    DO(unemulated_family)
// clang-format on

#define DECLARE(name) extern const struct family name;
#define ADDRESS_OF(name) &(name),

EACH_FAMILY(DECLARE)
extern const struct family command_family, program_family;

static const struct family *const all[] = {EACH_FAMILY(ADDRESS_OF)};
const struct family *families[COUNT_OF(all) + 2];

void select_families(void) {
    size_t count = 0;
    for (size_t i = 0; i < COUNT_OF(all); i++)
        if ((options.is_node || !all[i]->is_for_nodes) && (options.has_strict_files || !all[i]->is_for_strict_files))
            families[count++] = all[i];
    families[count] = options.is_node ? &command_family : &program_family;
}

/* A stopped thread's memory and registers, and calls that we make it execute. */
#pragma once

#include "threads.h"

/* These return false for a bad address. Memory that can't be read gives zeros. */
bool peek(struct thread *thread, uint64_t address, void *to, size_t length);
bool poke(struct thread *thread, uint64_t address, const void *from, size_t length);
bool peek_string(struct thread *thread, uint64_t address, char *to, size_t size);

/* Copies a value into the thread's memory, as an argument for MAKE_CALL, and returns its address. There is room for one
 * value of up to SCRATCH_BYTES. */
#define SCRATCH_BYTES 512
uint64_t poke_scratch(struct thread *thread, const void *from, size_t length);

/* A handler may make its thread execute any calls that don't block. They return a result or a negative errno. */
long execute_call(struct thread *thread); /* the trapped call itself */
long make_call(struct thread *thread, int number, const uint64_t arguments[6]);
#define MAKE_CALL(thread, name, ...) make_call(thread, SYS_##name, (const uint64_t[6]){__VA_ARGS__})

/* Allows MAKE_CALL at another stop than a call. `end_address` follows a SYSCALL instruction. Restore the registers
 * afterwards. */
void feign_call(struct thread *thread, const struct user_regs_struct *registers, uint64_t end_address);

/* These open /proc/TID/NAME, or read its start. If that fails, they give NULL or an empty text. */
FILE *open_proc(pid_t tid, const char *name);
void read_proc(pid_t tid, const char *name, char *text, size_t size);
long read_proc_number(pid_t tid, const char *name, const char *label); /* the one after the label, or 0 */
const char *program_name(struct thread *thread);

/* Ends the run: "`redis-server` calls NAME with DETAIL, which is not emulated". The detail may be NULL. */
[[noreturn]] void refuse_call(struct thread *thread, const char *detail);

/* Not for families. */
#define SYSCALL_BYTES 2 /* of the instruction */
bool read_call(struct thread *thread);
void postpone_call(struct thread *thread); /* it takes its pending signals first, and then calls again */
long leave_call(struct thread *thread);
void set_result(struct thread *thread, long result);

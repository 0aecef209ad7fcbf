#include "image.h"

#include "clock_page.h"
#include "family.h"
#include "java_runtime.h"

#include <elf.h>

#define CODE_SEGMENT_64 0x33
#define SYSCALL_INSTRUCTION 0x050fL
#define SET_CPUID 0x1012 /* ARCH_SET_CPUID */
#define AT_RANDOM_BYTES 16
#define STACK_ALIGNMENT 16

/* For a program this fails if its parent has closed CLOCK_FD. */
static bool map_clock_page(struct thread *thread) {
    long fd = CLOCK_FD;
    if (options.is_node) fd = MAKE_CALL(thread, open, poke_scratch(thread, CLOCK_FILE, sizeof CLOCK_FILE), O_RDWR);
    long address = MAKE_CALL(thread, mmap, CLOCK_PAGE, CLOCK_PAGE_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
                             MAP_SHARED | MAP_FIXED_NOREPLACE, fd);
    if (options.is_node) MAKE_CALL(thread, close, fd);
    return address == CLOCK_PAGE;
}

/* MAKE_CALL needs a trapped call to return to, so the first instruction becomes one for a moment. */
static bool map_at_entry(struct thread *thread, const struct user_regs_struct *entry) {
    long code = ptrace(PTRACE_PEEKTEXT, thread->tid, entry->rip, 0);
    if (ptrace(PTRACE_POKETEXT, thread->tid, entry->rip, SYSCALL_INSTRUCTION)) return false;
    feign_call(thread, entry, entry->rip + SYSCALL_BYTES);
    bool is_mapped = map_clock_page(thread);
    if (options.is_node) MAKE_CALL(thread, arch_prctl, SET_CPUID, false); /* see files/cpuid.c */
    ptrace(PTRACE_POKETEXT, thread->tid, entry->rip, code);
    ptrace(PTRACE_SETREGS, thread->tid, 0, entry);
    return is_mapped;
}

/* Returns the address after the NULL that ends an array of pointers. */
static uint64_t skip_pointers(struct thread *thread, uint64_t address) {
    for (uint64_t pointer = 1; pointer; address += sizeof pointer) peek(thread, address, &pointer, sizeof pointer);
    return address;
}

/* The stack has argc, argv, envp and the auxiliary vector, up to `end`. They move down, which makes room for one more
 * pointer after argv[0], and for its text behind them. */
static void insert_argument(struct thread *thread, struct user_regs_struct *entry, uint64_t end, const char *text) {
    size_t old_bytes = end - entry->rsp, new_bytes = old_bytes + sizeof(uint64_t), text_bytes = strlen(text) + 1;
    uint64_t *words = (uint64_t *)allocate(new_bytes);
    peek(thread, entry->rsp, words + 1, old_bytes);
    words[0] = words[1] + 1;
    words[1] = words[2];
    words[2] = end - text_bytes;
    entry->rsp = (words[2] - new_bytes) / STACK_ALIGNMENT * STACK_ALIGNMENT;
    if (poke(thread, entry->rsp, words, new_bytes) && poke(thread, words[2], text, text_bytes))
        ptrace(PTRACE_SETREGS, thread->tid, 0, entry);
    free(words);
}

void prepare_image(struct thread *thread) {
    struct user_regs_struct entry;
    leave_call(thread);
    if (ptrace(PTRACE_GETREGS, thread->tid, 0, &entry)) return;
    if (entry.cs != CODE_SEGMENT_64) finish(CANNOT_STEP, "it is not a 64-bit program");
    Elf64_auxv_t vdso = {map_at_entry(thread, &entry) ? AT_SYSINFO_EHDR : AT_IGNORE, {CLOCK_PAGE}};

    uint64_t arguments = entry.rsp + sizeof(long); /* after their count */
    uint64_t environment = skip_pointers(thread, arguments);
    uint64_t address = skip_pointers(thread, environment);
    for (;; address += sizeof(Elf64_auxv_t)) {
        Elf64_auxv_t item;
        peek(thread, address, &item, sizeof item);
        if (item.a_type == AT_NULL) break;
        if (item.a_type == AT_SYSINFO_EHDR) poke(thread, address, &vdso, sizeof vdso);
        if (item.a_type == AT_RANDOM) poke_random(thread, item.a_un.a_val, AT_RANDOM_BYTES);
    }
    const char *argument = java_argument(thread, environment);
    if (argument) insert_argument(thread, &entry, address + sizeof(Elf64_auxv_t), argument);
}

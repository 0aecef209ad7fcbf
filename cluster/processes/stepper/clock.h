/* The virtual clock. The program reads it without a system call: its vDSO is replaced with a copy whose functions
 * read a page that it shares with this process. */

#define CLOCK_READ_NS 100 /* the cost of reading the clock, so that no two readings are equal */
#define PAGE 0x100000     /* the address of the copy, in both processes */
#define PAGE_BYTES 0x10000
#define STUBS_OFFSET 0xe000
#define PAGE_FD 200 /* above the descriptors that shell scripts use */

struct shared {
    int64_t now_ns;         /* 0x10f000: the monotonic clock */
    int64_t wall_offset_ns; /* 0x10f008: the wall clock minus the monotonic one */
    int64_t trap_after_ns;  /* 0x10f010: later readings are system calls, which stop a loop that watches the clock */
    const char *refused;    /* set by the child before its exec: the facility that was refused, if any */
    int error;              /* and its errno */
};
#define shared ((volatile struct shared *)(PAGE + 0xf000))

extern const char stub_gettime[], stub_timeofday[], stub_getres[], stub_time[], stub_missing[], stubs_end[];
__asm__(".pushsection .rodata\n"
        "stub_gettime:\n"
        "   addq $100, 0x10f000; mov 0x10f000, %rax; cmp 0x10f010, %rax; jg 3f\n"
        "   test %edi, %edi; jz 1f; cmp $5, %edi; jne 2f\n" /* CLOCK_REALTIME and CLOCK_REALTIME_COARSE */
        "1: add 0x10f008, %rax\n"
        "2: xor %edx, %edx; mov $1000000000, %ecx; div %rcx\n"
        "   mov %rax, (%rsi); mov %rdx, 8(%rsi); xor %eax, %eax; ret\n"
        "3: mov $228, %eax; syscall; ret\n"
        "stub_timeofday:\n"
        "   addq $100, 0x10f000; mov 0x10f000, %rax; cmp 0x10f010, %rax; jg 4f; test %rdi, %rdi; jz 4f\n"
        "   add 0x10f008, %rax; xor %edx, %edx; mov $1000, %ecx; div %rcx\n"
        "   xor %edx, %edx; mov $1000000, %ecx; div %rcx\n"
        "   mov %rax, (%rdi); mov %rdx, 8(%rdi); xor %eax, %eax; ret\n"
        "4: mov $96, %eax; syscall; ret\n"
        "stub_getres: mov $229, %eax; syscall; ret\n"
        "stub_time: mov $201, %eax; syscall; ret\n"
        "stub_missing: mov $-38, %rax; ret\n" /* ENOSYS */
        "stubs_end: .popsection");

static bool is_wall(int clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }

static const char *stub_for(const char *name) {
    if (strstr(name, "gettimeofday")) return stub_timeofday;
    if (strstr(name, "gettime")) return stub_gettime;
    if (strstr(name, "getres")) return stub_getres;
    return strstr(name, "time") ? stub_time : stub_missing;
}

static void redirect_symbols(char *page, const Elf64_Shdr *symbols, const Elf64_Shdr *names) {
    Elf64_Sym *symbol = (Elf64_Sym *)(page + symbols->sh_offset);
    for (size_t left = symbols->sh_size / sizeof *symbol; left; left--, symbol++)
        if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC)
            symbol->st_value = STUBS_OFFSET + (stub_for(page + names->sh_offset + symbol->st_name) - stub_gettime);
}

/* Maps the page, and leaves it open as PAGE_FD for the program to inherit. */
static void make_clock_page(void) {
    char *page = (char *)PAGE;
    int file = memfd_create("clock", MFD_CLOEXEC);
    if (file < 0 || dup2(file, PAGE_FD) < 0 || ftruncate(file, PAGE_BYTES) ||
        mmap(page, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED_NOREPLACE, file, 0) != page)
        finish(CANNOT_STEP, "the clock can't be shared: %s", strerror(errno));
    const Elf64_Ehdr *real = (const Elf64_Ehdr *)getauxval(AT_SYSINFO_EHDR);
    size_t size = real ? real->e_shoff + real->e_shnum * sizeof(Elf64_Shdr) : 0;
    if (!size || size > STUBS_OFFSET) finish(CANNOT_STEP, "this kernel's vDSO can't be copied");
    memcpy(page, real, size);
    memcpy(page + STUBS_OFFSET, stub_gettime, stubs_end - stub_gettime);
    const Elf64_Shdr *sections = (const Elf64_Shdr *)(page + real->e_shoff);
    for (int i = 0; i < real->e_shnum; i++)
        if (sections[i].sh_type == SHT_DYNSYM) redirect_symbols(page, &sections[i], &sections[sections[i].sh_link]);
}

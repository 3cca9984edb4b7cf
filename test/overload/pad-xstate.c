// Preloaded into user-mode Linux (LD_PRELOAD), this lets it run on processors with AMX. Version 6.1 restores 2,696
// bytes of a process's extended registers. The host accepts only the whole XSAVE area, which AMX makes larger.
// Zeros are correct for the rest, because the guest never enables AMX. The host ignores bytes beyond its area.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

// The symbol has another name in C, because glibc declares ptrace as variadic.
long padded_ptrace(int request, pid_t pid, void *address, void *data) __asm__("ptrace");

long padded_ptrace(int request, pid_t pid, void *address, void *data) {
  static typeof(&ptrace) original;
  // The guest's kernel has small stacks. Only one of its threads restores registers, always with the same length.
  static char area[65536];
  if (original == nullptr) original = (typeof(&ptrace))dlsym(RTLD_NEXT, "ptrace");
  if (request != PTRACE_SETREGSET || address != (void *)NT_X86_XSTATE) return original(request, pid, address, data);
  const struct iovec *registers = data;
  memcpy(area, registers->iov_base, registers->iov_len);
  return original(request, pid, address, &(struct iovec){area, sizeof area});
}

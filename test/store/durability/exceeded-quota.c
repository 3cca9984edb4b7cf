// Preloaded into a program (LD_PRELOAD), this fails positioned writes with EDQUOT while the file $QUOTA_FLAG exists.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t position) {
  if (access(getenv("QUOTA_FLAG"), F_OK) == 0) {
    errno = EDQUOT;
    return -1;
  }
  return ((typeof(&pwrite64))dlsym(RTLD_NEXT, "pwrite64"))(fd, bytes, length, position);
}

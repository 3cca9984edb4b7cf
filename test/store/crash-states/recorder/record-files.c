// Preloaded into a program (LD_PRELOAD), this records all changes of the files below one directory: names, writes with
// their bytes, and syncs. trace.ts reads the recording.
//
//   RECORD_DIRECTORY   the directory, as a path without links
//   RECORD_TRACE       the file that records are appended to
//
// All changes are made under one lock, so that the records are in their order. A sync is only recorded, not made: it
// sleeps for a moment, while other threads continue as they would with a real disk. Changes that bypass libc's
// functions, as by io_uring, are missed (UV_USE_IO_URING=0 turns it off); replay.ts compares the end with the
// directory.
//
// SIGKILL can come between a change and its record. SIGRTMAX also kills, but only between two changes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum kind { CREATE = 1, MAKE_DIRECTORY, RENAME, LINK, REMOVE, WRITE, DURABLE_WRITE, RESIZE, SYNC_BEGINS, SYNC_ENDS };

struct record {
  uint32_t kind, name_bytes;                           // names follow: one, or two with a zero byte between them
  uint64_t time_ns, inode, offset, length, data_bytes; // then the data; none with a length: zeros
};

/** As on a busy disk: much is written in the meantime. */
static const long sync_takes_ns = 10000000;
/** Above the numbers that a shell uses. */
static const int trace_fd_min = 900;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const char *directory;
static int trace = -1;
static volatile sig_atomic_t is_ending;

/** libc's `syscall`, as this file defines its own. */
typedef long system_call(long, ...);
static system_call *libc_syscall() {
  static system_call *found;
  if (!found) found = (system_call *)dlsym(RTLD_NEXT, "syscall");
  return found;
}
#define kernel libc_syscall()

static void unlock() {
  pthread_mutex_unlock(&lock);
  if (is_ending) raise(SIGKILL);
}

/** If the lock is held, its holder kills the program on release. */
static void end_between_changes(int signal) {
  (void)signal;
  is_ending = 1;
  if (pthread_mutex_trylock(&lock) == 0) raise(SIGKILL);
}

[[gnu::constructor]] static void begin() {
  const char *path = getenv("RECORD_TRACE");
  directory = getenv("RECORD_DIRECTORY");
  if (!path || !directory) return;
  int fd = kernel(SYS_openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  trace = fcntl(fd, F_DUPFD_CLOEXEC, trace_fd_min);
  kernel(SYS_close, fd);
  sigaction(SIGRTMAX, &(struct sigaction){.sa_handler = end_between_changes, .sa_flags = SA_RESTART}, nullptr);
}

static uint64_t now() {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000ull + time.tv_nsec;
}

static bool is_below(const char *path) {
  size_t length = strlen(directory);
  return !strncmp(path, directory, length) && (path[length] == '/' || path[length] == 0);
}

/** Whether this is an existing path below the directory; `path` becomes the absolute path. */
static bool finds(int at, const char *name, char path[PATH_MAX]) {
  if (trace < 0) return false;
  char given[PATH_MAX + 32];
  if (name[0] == '/' || at == AT_FDCWD)
    snprintf(given, sizeof given, "%s", name);
  else
    snprintf(given, sizeof given, "/proc/self/fd/%d/%s", at, name);
  int before = errno;
  bool found = realpath(given, path) != nullptr && is_below(path);
  errno = before;
  return found;
}

/** The same for an open file, whatever its current name. */
static bool holds(int fd, char path[PATH_MAX]) {
  if (trace < 0 || fd < 0) return false;
  char link[32];
  int before = errno;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, PATH_MAX - 1);
  path[length < 0 ? 0 : length] = 0;
  errno = before;
  return is_below(path);
}

static uint64_t inode_of(int fd) {
  struct stat found;
  return fstat(fd, &found) ? 0 : found.st_ino;
}

static void append(struct record record, const char *names, const struct iovec *data, int parts) {
  struct iovec all[IOV_MAX];
  size_t left = record.data_bytes, total = sizeof record + record.name_bytes + record.data_bytes;
  int count = 0;
  all[count++] = (struct iovec){&record, sizeof record};
  all[count++] = (struct iovec){(void *)names, record.name_bytes};
  for (int part = 0; part < parts && left > 0 && count < IOV_MAX; part++) {
    size_t length = data[part].iov_len < left ? data[part].iov_len : left;
    all[count++] = (struct iovec){data[part].iov_base, length};
    left -= length;
  }
  if (kernel(SYS_writev, trace, all, count) == (ssize_t)total) return;
  fprintf(stderr, "cannot write the trace of files: %s\n", strerror(errno));
  abort();
}

static void append_name(enum kind kind, uint64_t time, const char *path) {
  struct stat found = {0};
  if (kind != REMOVE) stat(path, &found);
  struct record record = {.kind = kind, .name_bytes = strlen(path), .time_ns = time, .inode = found.st_ino};
  append(record, path, nullptr, 0);
}

static void append_names(enum kind kind, uint64_t time, const char *from, const char *to) {
  char names[2 * PATH_MAX];
  int length = snprintf(names, sizeof names, "%s%c%s", from, 0, to);
  append((struct record){.kind = kind, .name_bytes = length, .time_ns = time}, names, nullptr, 0);
}

// Opening

static int open_recorded(int at, const char *name, int flags, mode_t mode) {
  if (trace < 0 || !(flags & (O_CREAT | O_TRUNC))) return kernel(SYS_openat, at, name, flags, mode);
  pthread_mutex_lock(&lock);
  char path[PATH_MAX];
  uint64_t time = now();
  int existed = finds(at, name, path);
  int fd = kernel(SYS_openat, at, name, flags, mode);
  if (holds(fd, path)) {
    if (!existed)
      append_name(CREATE, time, path);
    else if (flags & O_TRUNC)
      append((struct record){.kind = RESIZE, .time_ns = time, .inode = inode_of(fd)}, nullptr, nullptr, 0);
  }
  unlock();
  return fd;
}

#define MODE_AFTER(last)                                                                                               \
  va_list rest;                                                                                                        \
  va_start(rest, last);                                                                                                \
  mode_t mode = last & O_CREAT ? va_arg(rest, int) : 0;                                                                \
  va_end(rest)

int open(const char *name, int flags, ...) {
  MODE_AFTER(flags);
  return open_recorded(AT_FDCWD, name, flags, mode);
}
int open64(const char *name, int flags, ...) {
  MODE_AFTER(flags);
  return open_recorded(AT_FDCWD, name, flags, mode);
}
int openat(int at, const char *name, int flags, ...) {
  MODE_AFTER(flags);
  return open_recorded(at, name, flags, mode);
}
int openat64(int at, const char *name, int flags, ...) {
  MODE_AFTER(flags);
  return open_recorded(at, name, flags, mode);
}

// Writing

static bool is_zeros(const struct iovec *data, int parts) {
  for (int part = 0; part < parts; part++) {
    const char *bytes = data[part].iov_base;
    size_t length = data[part].iov_len;
    if (length > 0 && (bytes[0] || memcmp(bytes, bytes + 1, length - 1))) return false;
  }
  return true;
}

/** At `offset`, or at the current position if that is negative. */
static ssize_t write_recorded(int fd, const struct iovec *data, int parts, off_t offset) {
  char path[PATH_MAX];
  int recorded = holds(fd, path);
  if (recorded) pthread_mutex_lock(&lock);
  // The record needs two parts of its own. After a short write the caller continues by itself.
  if (recorded && parts > IOV_MAX - 2) parts = IOV_MAX - 2;
  uint64_t time = now();
  int flags = recorded ? fcntl(fd, F_GETFL) : 0;
  off_t from = !recorded || offset >= 0 ? offset : lseek(fd, 0, flags & O_APPEND ? SEEK_END : SEEK_CUR);
  ssize_t written = offset < 0 ? kernel(SYS_writev, fd, data, parts) : kernel(SYS_pwritev, fd, data, parts, offset, 0);
  if (!recorded) return written;
  if (written > 0) {
    struct record record = {.time_ns = time, .inode = inode_of(fd), .offset = from, .length = written};
    record.kind = flags & O_DSYNC ? DURABLE_WRITE : WRITE;
    record.data_bytes = is_zeros(data, parts) ? 0 : written;
    int error = errno;
    append(record, nullptr, data, parts);
    errno = error;
  }
  unlock();
  return written;
}

ssize_t write(int fd, const void *bytes, size_t length) {
  return write_recorded(fd, &(struct iovec){(void *)bytes, length}, 1, -1);
}
ssize_t writev(int fd, const struct iovec *data, int parts) { return write_recorded(fd, data, parts, -1); }
ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t offset) {
  return write_recorded(fd, &(struct iovec){(void *)bytes, length}, 1, offset);
}
ssize_t pwritev(int fd, const struct iovec *data, int parts, off_t offset) {
  return write_recorded(fd, data, parts, offset);
}
ssize_t pwritev64(int fd, const struct iovec *data, int parts, off64_t offset) {
  return write_recorded(fd, data, parts, offset);
}

static int resize(int fd, off_t length, int result) {
  char path[PATH_MAX];
  if (result == 0 && holds(fd, path))
    append((struct record){.kind = RESIZE, .time_ns = now(), .inode = inode_of(fd), .length = length},
           nullptr, nullptr, 0);
  return result;
}

int ftruncate64(int fd, off64_t length) {
  pthread_mutex_lock(&lock);
  int result = resize(fd, length, kernel(SYS_ftruncate, fd, length));
  unlock();
  return result;
}

/** Preallocation can extend a file. Other modes, such as punching holes, are rejected, as by many file systems. */
int fallocate64(int fd, int mode, off64_t offset, off64_t length) {
  char path[PATH_MAX];
  if (!holds(fd, path)) return kernel(SYS_fallocate, fd, mode, offset, length);
  if (mode != 0) return errno = EOPNOTSUPP, -1;
  pthread_mutex_lock(&lock);
  struct stat found;
  fstat(fd, &found);
  int result = kernel(SYS_fallocate, fd, mode, offset, length);
  if (offset + length > found.st_size) resize(fd, offset + length, result);
  unlock();
  return result;
}

// Copies inside the kernel bypass `write`, so they are rejected; Node then copies with reads and writes.
static int refuses(int to) {
  char path[PATH_MAX];
  return holds(to, path) ? (errno = EINVAL, 1) : 0;
}
ssize_t sendfile64(int to, int from, off64_t *offset, size_t length) {
  return refuses(to) ? -1 : kernel(SYS_sendfile, to, from, offset, length);
}
ssize_t sendfile(int to, int from, off_t *offset, size_t length) { return sendfile64(to, from, offset, length); }

/** Node calls copy_file_range by number. */
long syscall(long number, ...) {
  long given[6];
  va_list rest;
  va_start(rest, number);
  for (int place = 0; place < 6; place++) given[place] = va_arg(rest, long);
  va_end(rest);
  if (number == SYS_copy_file_range && refuses(given[2])) return -1;
  return kernel(number, given[0], given[1], given[2], given[3], given[4], given[5]);
}
ssize_t copy_file_range(int from, off64_t *from_offset, int to, off64_t *to_offset, size_t length, unsigned flags) {
  return syscall(SYS_copy_file_range, from, from_offset, to, to_offset, length, flags);
}
int ioctl(int fd, unsigned long request, ...) {
  va_list rest;
  va_start(rest, request);
  void *argument = va_arg(rest, void *);
  va_end(rest);
  return request == FICLONE && refuses(fd) ? -1 : kernel(SYS_ioctl, fd, request, argument);
}

// Names

int mkdir(const char *name, mode_t mode) {
  char path[PATH_MAX];
  pthread_mutex_lock(&lock);
  uint64_t time = now();
  int result = kernel(SYS_mkdirat, AT_FDCWD, name, mode);
  if (result == 0 && finds(AT_FDCWD, name, path)) append_name(MAKE_DIRECTORY, time, path);
  unlock();
  return result;
}

int unlinkat(int at, const char *name, int flags) {
  char path[PATH_MAX];
  pthread_mutex_lock(&lock);
  uint64_t time = now();
  int recorded = finds(at, name, path);
  int result = kernel(SYS_unlinkat, at, name, flags);
  if (result == 0 && recorded) append_name(REMOVE, time, path);
  unlock();
  return result;
}
int unlink(const char *name) { return unlinkat(AT_FDCWD, name, 0); }
int rmdir(const char *name) { return unlinkat(AT_FDCWD, name, AT_REMOVEDIR); }
int remove(const char *name) { return unlink(name) == 0 ? 0 : errno == EISDIR ? rmdir(name) : -1; }

static int give_name(enum kind kind, const char *from, const char *to) {
  char old_path[PATH_MAX], new_path[PATH_MAX];
  pthread_mutex_lock(&lock);
  uint64_t time = now();
  int recorded = finds(AT_FDCWD, from, old_path);
  int result = kind == RENAME ? kernel(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0)
                              : kernel(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0);
  if (result == 0 && recorded && finds(AT_FDCWD, to, new_path)) append_names(kind, time, old_path, new_path);
  unlock();
  return result;
}
int rename(const char *from, const char *to) { return give_name(RENAME, from, to); }
int link(const char *from, const char *to) { return give_name(LINK, from, to); }

// Syncs. `offset` is the number of the sync, `length` is 1 for fdatasync.

static int sync_recorded(int fd, int data_only) {
  static uint64_t syncs;
  char path[PATH_MAX];
  if (!holds(fd, path)) return kernel(data_only ? SYS_fdatasync : SYS_fsync, fd);
  pthread_mutex_lock(&lock);
  struct record record = {
      .kind = SYNC_BEGINS, .time_ns = now(), .inode = inode_of(fd), .offset = ++syncs, .length = data_only};
  append(record, nullptr, nullptr, 0);
  unlock();
  nanosleep(&(struct timespec){.tv_nsec = sync_takes_ns}, nullptr);
  pthread_mutex_lock(&lock);
  record.kind = SYNC_ENDS;
  record.time_ns = now();
  append(record, nullptr, nullptr, 0);
  unlock();
  return 0;
}
int fsync(int fd) { return sync_recorded(fd, 0); }
int fdatasync(int fd) { return sync_recorded(fd, 1); }

// Streams. LevelDB writes through them, and libc would bypass the `write` above; these functions call it.

struct stream {
  FILE *file;
  int fd;
  struct stream *next;
};
static struct stream *streams;

static ssize_t write_stream(void *stream, const char *bytes, size_t length) {
  return write(((struct stream *)stream)->fd, bytes, length);
}

static int close_stream(void *closed) {
  pthread_mutex_lock(&lock);
  struct stream **place = &streams;
  while (*place != closed) place = &(*place)->next;
  *place = (*place)->next;
  unlock();
  int result = close(((struct stream *)closed)->fd);
  free(closed);
  return result;
}

FILE *fopen64(const char *name, const char *mode) {
  FILE *(*libc_fopen)(const char *, const char *) = dlsym(RTLD_NEXT, "fopen64");
  char path[PATH_MAX];
  if (trace < 0 || mode[0] == 'r') return libc_fopen(name, mode);
  int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC | (mode[0] == 'a' ? O_APPEND : O_TRUNC), 0666);
  if (fd < 0) return nullptr;
  if (!holds(fd, path)) return fdopen(fd, mode);
  struct stream *stream = malloc(sizeof *stream);
  stream->fd = fd;
  stream->file = fopencookie(stream, mode, (cookie_io_functions_t){.write = write_stream, .close = close_stream});
  pthread_mutex_lock(&lock);
  stream->next = streams;
  streams = stream;
  unlock();
  return stream->file;
}

int fileno(FILE *file) {
  pthread_mutex_lock(&lock);
  struct stream *stream = streams;
  while (stream && stream->file != file) stream = stream->next;
  unlock();
  return stream ? stream->fd : ((int (*)(FILE *))dlsym(RTLD_NEXT, "fileno"))(file);
}

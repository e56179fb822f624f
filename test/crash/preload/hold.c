/*
 * An LD_PRELOAD library that holds file operations on segments and journals whose path contains HOLD_PATH. An operation
 * of the kind `write`, `sync`, `open` or `unlink` sleeps while the directory HOLD_GATES has a file of that name. It first
 * appends a byte to that file, whose size is therefore the number of operations that it has held.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static void hold_path(const char *kind, const char *path) {
  const char *gates = getenv("HOLD_GATES"), *part = getenv("HOLD_PATH");
  const char *rest = gates == NULL || part == NULL ? NULL : strstr(path, part);
  if (rest == NULL || (strstr(rest, ".log") == NULL && strstr(rest, "/millrace-journal-") == NULL)) return;
  char gate[4096];
  int error = errno;
  snprintf(gate, sizeof gate, "%s/%s", gates, kind);
  int fd = (int)syscall(SYS_openat, AT_FDCWD, gate, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (fd >= 0) {
    syscall(SYS_write, fd, "x", 1);
    close(fd);
    while (access(gate, F_OK) == 0) usleep(5000);
  }
  errno = error;
}

static void hold_descriptor(const char *kind, int fd) {
  char name[64], path[4096] = {0};
  snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
  if (readlink(name, path, sizeof path - 1) > 0) hold_path(kind, path);
}

#define ORIGINAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define HELD(result, name, hold, parameters, arguments) \
  result name parameters {                              \
    hold;                                               \
    return ORIGINAL(name) arguments;                    \
  }

HELD(ssize_t, pwrite64, hold_descriptor("write", fd), (int fd, const void *bytes, size_t length, off64_t at), (fd, bytes, length, at))
HELD(ssize_t, pwritev, hold_descriptor("write", fd), (int fd, const struct iovec *parts, int count, off_t at), (fd, parts, count, at))
HELD(ssize_t, pwritev64, hold_descriptor("write", fd), (int fd, const struct iovec *parts, int count, off64_t at), (fd, parts, count, at))
HELD(int, fdatasync, hold_descriptor("sync", fd), (int fd), (fd))
HELD(int, unlink, hold_path("unlink", path), (const char *path), (path))

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
  va_end(rest);
  hold_path("open", path);
  return ORIGINAL(open64)(path, flags, mode);
}

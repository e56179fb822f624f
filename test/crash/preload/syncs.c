/*
 * An LD_PRELOAD library that observes and fails syncs: the calls that sync, and the writes to a file that was opened
 * with O_SYNC or O_DSYNC. The files in the directory SYNC_SWITCHES control it, for the paths that contain SYNC_PATH.
 *
 *     trace          gets a line for each sync, with its call and its path
 *     opens          gets a line for each file that Node opens, and for each directory that is listed
 *     slow           each sync takes 100 ms longer
 *     fail           synchronous writes fail with EIO
 *     reject-open    opening a file with O_DIRECT fails with EINVAL
 *     reject-write   writing to a file with O_DIRECT fails with EINVAL
 *
 * Each failure appends a line to its file too.
 */
#define _GNU_SOURCE
#include <dirent.h>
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

/* Returns whether the switch is on for this path. */
static int note(const char *name, const char *call, const char *path) {
  const char *switches = getenv("SYNC_SWITCHES"), *part = getenv("SYNC_PATH");
  if (switches == NULL || part == NULL || strstr(path, part) == NULL) return 0;
  char text[4200];
  snprintf(text, sizeof text, "%s/%s", switches, name);
  int fd = (int)syscall(SYS_openat, AT_FDCWD, text, O_WRONLY | O_APPEND | O_CLOEXEC);
  if (fd < 0) return 0;
  snprintf(text, sizeof text, "%s %s\n", call, path);
  syscall(SYS_write, fd, text, strlen(text));
  close(fd);
  return 1;
}

static int note_descriptor(const char *name, const char *call, int fd) {
  char link[64], path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return readlink(link, path, sizeof path - 1) > 0 && note(name, call, path);
}

/* These return the error with which the call fails, or 0. */
static int before_sync(const char *call, int fd) {
  note_descriptor("trace", call, fd);
  if (note_descriptor("slow", call, fd)) usleep(100000);
  return 0;
}

static int before_write(const char *call, int fd) {
  int flags = fcntl(fd, F_GETFL);
  if (flags < 0) return 0;
  if (flags & O_DIRECT && note_descriptor("reject-write", call, fd)) return EINVAL;
  if (!(flags & O_DSYNC)) return 0;
  return note_descriptor("fail", call, fd) ? EIO : before_sync(call, fd);
}

#define ORIGINAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define OBSERVED(result, name, before, parameters, arguments) \
  result name parameters {                                    \
    int previous = errno, error = before(#name, fd);          \
    errno = error != 0 ? error : previous;                    \
    return error != 0 ? -1 : ORIGINAL(name) arguments;        \
  }

OBSERVED(int, fsync, before_sync, (int fd), (fd))
OBSERVED(int, fdatasync, before_sync, (int fd), (fd))
OBSERVED(int, syncfs, before_sync, (int fd), (fd))
OBSERVED(int, sync_file_range, before_sync, (int fd, off64_t at, off64_t length, unsigned flags), (fd, at, length, flags))
OBSERVED(ssize_t, pwrite, before_write, (int fd, const void *bytes, size_t length, off_t at), (fd, bytes, length, at))
OBSERVED(ssize_t, pwrite64, before_write, (int fd, const void *bytes, size_t length, off64_t at), (fd, bytes, length, at))
OBSERVED(ssize_t, pwritev, before_write, (int fd, const struct iovec *parts, int count, off_t at), (fd, parts, count, at))
OBSERVED(ssize_t, pwritev64, before_write, (int fd, const struct iovec *parts, int count, off64_t at), (fd, parts, count, at))

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
  va_end(rest);
  if (flags & O_DIRECT && note("reject-open", "open64", path)) {
    errno = EINVAL;
    return -1;
  }
  note("opens", "open64", path);
  return ORIGINAL(open64)(path, flags, mode);
}

DIR *opendir(const char *path) {
  note("opens", "opendir", path);
  return ORIGINAL(opendir)(path);
}

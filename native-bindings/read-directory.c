/*
 * Reads a directory and its small files as a single task in libuv's pool. Opening a partition's log reads half a dozen
 * tiny files. With node:fs that takes about thirty tasks, each with more overhead than its system call. For the same
 * reason, many files can be looked up in one task.
 */
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <node_api.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "addon.h"

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

/* The header before each entry's name and contents, in native byte order. */
struct entry_head {
  double size;
  uint32_t name_length;
  /* The length of the contents after the name, or UINT32_MAX if the file was not read. */
  uint32_t read_length;
  uint32_t is_directory;
  /* The distance from this header to the next, in bytes. */
  uint32_t room;
};

struct task {
  napi_async_work work;
  napi_deferred deferred;
  char *path;
  /* Only for statFiles: paths, each followed by a zero byte. */
  char *paths;
  size_t paths_length;
  /* A file's contents are skipped if it is larger than `longest`, or if the output already exceeds `most` bytes. */
  uint32_t longest;
  uint32_t most;
  char *packed;
  size_t length;
  size_t capacity;
  int failure;
};

static bool reserve(struct task *task, size_t more) {
  if (task->length + more <= task->capacity) return true;
  size_t capacity = (task->length + more) * 2;
  char *larger = realloc(task->packed, capacity);
  if (larger == NULL) return false;
  task->packed = larger;
  task->capacity = capacity;
  return true;
}

/* Reads `size` bytes, or fewer if the file has shrunk. Returns the number of bytes read, or -1 on error. */
static ssize_t read_all(int fd, char *into, size_t size) {
  size_t done = 0;
  while (done < size) {
    ssize_t got = read(fd, into + done, size - done);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return -1;
    if (got == 0) break;
    done += (size_t)got;
  }
  return (ssize_t)done;
}

static int add_entry(struct task *task, int directory, const char *name) {
  struct stat found;
  if (fstatat(directory, name, &found, 0) < 0) return errno == ENOENT ? 0 : errno;
  size_t name_length = strlen(name);
  bool is_read = S_ISREG(found.st_mode) && found.st_size <= (off_t)task->longest && task->length <= task->most;
  /* Round up to a multiple of 8, to align the double in the next header. */
  size_t room = (sizeof(struct entry_head) + name_length + (is_read ? (size_t)found.st_size : 0) + 7) & ~(size_t)7;
  if (!reserve(task, room)) return ENOMEM;
  char *at = task->packed + task->length;
  struct entry_head head = {
      .size = (double)found.st_size,
      .name_length = (uint32_t)name_length,
      .read_length = UINT32_MAX,
      .is_directory = S_ISDIR(found.st_mode) ? 1 : 0,
      .room = (uint32_t)room,
  };
  if (is_read) {
    int fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno;
    ssize_t length = read_all(fd, at + sizeof head + name_length, (size_t)found.st_size);
    int failure = length < 0 ? errno : 0;
    close(fd);
    if (failure != 0) return failure;
    /* A file that was truncated since fstatat is reported as not read. */
    if (length == found.st_size) head.read_length = (uint32_t)length;
  }
  memcpy(at, &head, sizeof head);
  memcpy(at + sizeof head, name, name_length);
  task->length += room;
  return 0;
}

static void run_read_directory(napi_env env, void *data) {
  (void)env;
  struct task *task = data;
  DIR *directory = opendir(task->path);
  if (directory == NULL) {
    task->failure = errno;
    return;
  }
  struct dirent *entry;
  while (task->failure == 0 && (errno = 0, entry = readdir(directory)) != NULL) {
    if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
    task->failure = add_entry(task, dirfd(directory), entry->d_name);
  }
  if (task->failure == 0 && entry == NULL) task->failure = errno;
  closedir(directory);
}

static void run_stat_files(napi_env env, void *data) {
  (void)env;
  struct task *task = data;
  for (const char *path = task->paths; path < task->paths + task->paths_length; path += strlen(path) + 1) {
    struct stat found;
    double result[2];
    if (stat(path, &found) < 0) result[0] = result[1] = errno == ENOENT ? -1 : NAN;
    else {
      result[0] = (double)found.st_size;
      result[1] = (double)found.st_mtim.tv_sec * 1000 + (double)(found.st_mtim.tv_nsec / 1000000);
    }
    if (!reserve(task, sizeof result)) {
      task->failure = ENOMEM;
      return;
    }
    memcpy(task->packed + task->length, result, sizeof result);
    task->length += sizeof result;
  }
}

static void release(struct task *task) {
  free(task->path);
  free(task->paths);
  free(task->packed);
  free(task);
}

static void complete(napi_env env, napi_status status, void *data) {
  struct task *task = data;
  napi_value result;
  void *bytes;
  int failure = status == napi_ok ? task->failure : ECANCELED;
  napi_delete_async_work(env, task->work);
  if (failure == 0 && napi_create_arraybuffer(env, task->length, &bytes, &result) != napi_ok) failure = ENOMEM;
  if (failure == 0 && task->length > 0) memcpy(bytes, task->packed, task->length);
  if (failure == 0 || napi_create_int32(env, failure, &result) == napi_ok)
    napi_resolve_deferred(env, task->deferred, result);
  release(task);
}

/* readDirectory(path, longestBytes, mostBytes): resolves to an ArrayBuffer, or to an errno. */
static napi_value read_directory(napi_env env, napi_callback_info info) {
  napi_value given[3], name;
  size_t count = 3;
  struct task *task = calloc(1, sizeof *task);
  if (task == NULL) return NULL;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < 3 ||
      (task->path = take_text(env, given[0])) == NULL ||
      napi_get_value_uint32(env, given[1], &task->longest) != napi_ok ||
      napi_get_value_uint32(env, given[2], &task->most) != napi_ok ||
      napi_create_string_utf8(env, "readDirectory", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_async_work(env, NULL, name, run_read_directory, complete, task, &task->work) != napi_ok) {
    release(task);
    return refuse(env, "a path and two limits are needed");
  }
  napi_value promise = queue_work(env, task->work, &task->deferred);
  if (promise == NULL) release(task);
  return promise;
}

/* statFiles(paths): resolves to an ArrayBuffer with two doubles for each path, or to an errno. */
static napi_value stat_files(napi_env env, napi_callback_info info) {
  napi_value given, name;
  size_t count = 1;
  void *bytes;
  struct task *task = calloc(1, sizeof *task);
  if (task == NULL) return NULL;
  if (napi_get_cb_info(env, info, &count, &given, NULL, NULL) != napi_ok ||
      napi_get_typedarray_info(env, given, NULL, &task->paths_length, &bytes, NULL, NULL) != napi_ok ||
      (task->paths = calloc(1, task->paths_length + 1)) == NULL ||
      napi_create_string_utf8(env, "statFiles", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_async_work(env, NULL, name, run_stat_files, complete, task, &task->work) != napi_ok) {
    release(task);
    return refuse(env, "the bytes of the paths are needed");
  }
  if (task->paths_length > 0) memcpy(task->paths, bytes, task->paths_length);
  napi_value promise = queue_work(env, task->work, &task->deferred);
  if (promise == NULL) release(task);
  return promise;
}

/*
 * uniqueMountId(path): returns STATX_MNT_ID_UNIQUE, or -1 before Linux 6.8 and after an error. Older headers lack the flag
 * and the field, so the result is read by position.
 */
static napi_value unique_mount_id(napi_env env, napi_callback_info info) {
  const uint32_t wanted = 0x4000;
  struct {
    uint32_t mask;
    char before[140];
    uint64_t mount_id;
    char after[104];
  } found = {0};
  napi_value given;
  size_t count = 1;
  char *path = napi_get_cb_info(env, info, &count, &given, NULL, NULL) == napi_ok ? take_text(env, given) : NULL;
  if (path == NULL) return refuse(env, "a path is needed");
  bool is_known = syscall(SYS_statx, AT_FDCWD, path, 0, wanted, &found) == 0 && (found.mask & wanted) != 0;
  free(path);
  return number(env, is_known ? (int64_t)found.mount_id : -1);
}

NAPI_MODULE_INIT() {
  bool is_exported = export_function(env, exports, "readDirectory", read_directory, NULL) &&
                     export_function(env, exports, "statFiles", stat_files, NULL) &&
                     export_function(env, exports, "uniqueMountId", unique_mount_id, NULL);
  return is_exported ? exports : NULL;
}

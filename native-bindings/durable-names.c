/*
 * Durable file and directory operations, each run as a single task in libuv's pool. With node:fs, every system call is
 * a separate task, whose overhead exceeds the cost of the call, and creating a partition's directory takes a dozen.
 */
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <node_api.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "addon.h"

/* The values of engine/base/file-modes.ts. */
enum { file_mode = 0660, directory_mode = 0770 };

struct task {
  int (*run)(struct task *);
  napi_async_work work;
  napi_deferred deferred;
  char *path;
  char *bytes;
  size_t length;
  bool syncs_directory;
  /* 0 on success, otherwise an errno, which is negated if it came from fsync. */
  int outcome;
};

static int sync_descriptor(int fd) {
  int failed;
#ifdef F_FULLFSYNC
  failed = fcntl(fd, F_FULLFSYNC);
#else
  do failed = fsync(fd);
  while (failed < 0 && errno == EINTR);
#endif
  return failed < 0 ? -errno : 0;
}

static int sync_path(const char *path, int flags) {
  int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
  if (fd < 0) return errno;
  int outcome = sync_descriptor(fd);
  close(fd);
  return outcome;
}

static int sync_directory(const char *path) { return sync_path(path, O_DIRECTORY); }

/* Calls `run` with the directory that contains `path`. */
static int in_parent(char *path, int (*run)(char *)) {
  char *slash = strrchr(path, '/');
  if (slash == NULL || slash == path) return 0;
  *slash = '\0';
  int outcome = run(path);
  *slash = '/';
  return outcome;
}

static int sync_named(char *path) { return sync_directory(path); }

static int make_directory(char *path) {
  int failed = mkdir(path, directory_mode) < 0 ? errno : 0;
  if (failed == ENOENT) {
    int outcome = in_parent(path, make_directory);
    if (outcome != 0) return outcome;
    failed = mkdir(path, directory_mode) < 0 ? errno : 0;
  }
  struct stat found;
  if (failed == EEXIST && stat(path, &found) == 0 && S_ISDIR(found.st_mode)) failed = 0;
  /* Sync the parent even if the directory exists, because its creator may have been killed before doing so. */
  return failed != 0 ? failed : in_parent(path, sync_named);
}

static int write_all(int fd, const char *bytes, size_t length) {
  while (length > 0) {
    ssize_t written = write(fd, bytes, length);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes += written;
    length -= (size_t)written;
  }
  return 0;
}

static int run_make_directory(struct task *task) { return make_directory(task->path); }

static int run_sync_directory(struct task *task) { return sync_directory(task->path); }

static int run_sync_file(struct task *task) { return sync_path(task->path, 0); }

static int run_replace_file(struct task *task) {
  char *temporary;
  if (asprintf(&temporary, "%s.tmp", task->path) < 0) return ENOMEM;
  int fd = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, file_mode);
  int outcome = fd < 0 ? errno : write_all(fd, task->bytes, task->length);
  if (outcome == 0) outcome = sync_descriptor(fd);
  if (fd >= 0 && close(fd) < 0 && outcome == 0) outcome = errno;
  if (outcome == 0 && rename(temporary, task->path) < 0) outcome = errno;
  free(temporary);
  return outcome != 0 || !task->syncs_directory ? outcome : in_parent(task->path, sync_named);
}

/* The header before each file's name and contents in the input of writeFiles and runBatch, in native byte order. */
struct file_head {
  /* The write position, or -1 to replace the file. */
  double position;
  uint32_t name_length;
  uint32_t length;
  uint32_t is_durable;
  /* Only for runBatch. */
  uint32_t kind;
};

enum { step_write, step_make_directory, step_sync_file, step_sync_directory };

static int write_at(int fd, const char *bytes, size_t length, off_t position) {
  while (length > 0) {
    ssize_t written = pwrite(fd, bytes, length, position);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes += written;
    position += written;
    length -= (size_t)written;
  }
  return 0;
}

static int write_file(int directory, const struct file_head *head, const char *name, const char *bytes) {
  char own[NAME_MAX + 1], temporary[NAME_MAX + 1];
  bool replaces = head->position < 0;
  if (head->name_length + sizeof ".tmp" > sizeof own) return ENAMETOOLONG;
  memcpy(own, name, head->name_length);
  own[head->name_length] = '\0';
  snprintf(temporary, sizeof temporary, "%s.tmp", own);
  int flags = O_WRONLY | O_CREAT | O_CLOEXEC | (replaces ? O_TRUNC : 0);
  int fd = openat(directory, replaces ? temporary : own, flags, file_mode);
  if (fd < 0) return errno;
  int outcome = write_at(fd, bytes, head->length, replaces ? 0 : (off_t)head->position);
  if (outcome == 0 && head->is_durable) outcome = sync_descriptor(fd);
  if (close(fd) < 0 && outcome == 0) outcome = errno;
  if (outcome == 0 && replaces && renameat(directory, temporary, directory, own) < 0) outcome = errno;
  return outcome;
}

static int run_write_files(struct task *task) {
  int directory = open(task->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return errno;
  int outcome = 0;
  for (size_t at = 0; outcome == 0 && at + sizeof(struct file_head) <= task->length;) {
    struct file_head head;
    memcpy(&head, task->bytes + at, sizeof head);
    at += sizeof head;
    if (task->length - at < (size_t)head.name_length + head.length) outcome = EINVAL;
    else outcome = write_file(directory, &head, task->bytes + at, task->bytes + at + head.name_length);
    at += (size_t)head.name_length + head.length;
  }
  if (outcome == 0 && task->syncs_directory) outcome = sync_descriptor(directory);
  close(directory);
  return outcome;
}

#ifdef __linux__
/* Does everything that may precede the flush. A file that replaces another one stays under its temporary name. */
static int begin_step(int root, const struct file_head *head, const char *name, const char *temporary, const char *bytes) {
  if (head->kind == step_make_directory) return mkdirat(root, name, directory_mode) < 0 ? errno : 0;
  if (head->kind != step_write) return 0;
  bool replaces = head->position < 0;
  int fd = openat(root, replaces ? temporary : name, O_WRONLY | O_CREAT | O_CLOEXEC | (replaces ? O_TRUNC : 0), file_mode);
  if (fd < 0) return errno;
  int outcome = write_at(fd, bytes, head->length, replaces ? 0 : (off_t)head->position);
  return close(fd) < 0 && outcome == 0 ? errno : outcome;
}

/* syncfs does not reach a log that is on another file system, behind a symbolic link or a mount. */
static int check_device(int root, dev_t device, const char *name) {
  struct stat found;
  return fstatat(root, name, &found, 0) < 0 ? errno : found.st_dev == device ? 0 : EXDEV;
}

/* syncfs misses an earlier failed write-back if another process has been told of it. The file itself still reports it. */
static int check_written(int root, const char *name) {
  int fd = openat(root, name, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno;
  int outcome = sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) < 0 ? -errno : 0;
  close(fd);
  return outcome;
}

/* Runs the part of every step that comes before the first flush, or the part after it. */
static int run_steps(struct task *task, int root, bool is_flushed, bool *has_renamed) {
  struct stat own;
  int outcome = fstat(root, &own) < 0 ? errno : 0;
  for (size_t at = 0; outcome == 0 && at + sizeof(struct file_head) <= task->length;) {
    struct file_head head;
    char name[PATH_MAX - sizeof ".tmp"], temporary[PATH_MAX];
    memcpy(&head, task->bytes + at, sizeof head);
    at += sizeof head;
    if (task->length - at < (size_t)head.name_length + head.length) return EINVAL;
    if (head.name_length >= sizeof name) return ENAMETOOLONG;
    memcpy(name, task->bytes + at, head.name_length);
    name[head.name_length] = '\0';
    snprintf(temporary, sizeof temporary, "%s.tmp", name);
    at += head.name_length;
    bool replaces = head.kind == step_write && head.position < 0;
    if (!is_flushed) {
      outcome = begin_step(root, &head, name, temporary, task->bytes + at);
      if (outcome == 0) outcome = check_device(root, own.st_dev, replaces ? temporary : name);
    } else if (head.kind == step_sync_file) outcome = check_written(root, name);
    else if (replaces) {
      outcome = renameat(root, temporary, root, name) < 0 ? errno : 0;
      *has_renamed = true;
    }
    at += head.length;
  }
  return outcome;
}

/*
 * syncfs also reports failures of other programs' files, and old ones that an fsync has reported already. So its failure
 * counts as that of a step: each operation is repeated with an fsync of its own, which reports only its file's failure.
 * ext4 without a journal writes its last metadata after syncfs has flushed the disk's cache. The fsync flushes it again.
 */
static int sync_file_system(int root) { return syncfs(root) < 0 ? errno : sync_descriptor(root); }

static int run_batch(struct task *task) {
  int root = open(task->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (root < 0) return errno;
  bool has_renamed = false;
  int outcome = run_steps(task, root, false, &has_renamed);
  /* Without the flush, the steps only check that an earlier one has covered their files. */
  if (outcome == 0 && task->syncs_directory) outcome = sync_file_system(root);
  if (outcome == 0) outcome = run_steps(task, root, true, &has_renamed);
  if (outcome == 0 && has_renamed) outcome = sync_file_system(root);
  close(root);
  return outcome;
}
#else
static int run_batch(struct task *task) {
  (void)task;
  return ENOSYS;
}
#endif

/* The input has the names of files in the directory, each followed by a zero byte. */
static int run_remove_files(struct task *task) {
  int outcome = 0;
  task->bytes[task->length] = '\0';
  for (const char *name = task->bytes; name < task->bytes + task->length; name += strlen(name) + 1) {
    char path[PATH_MAX];
    int failed = snprintf(path, sizeof path, "%s/%s", task->path, name) >= PATH_MAX ? ENAMETOOLONG : unlink(path) < 0 ? errno : 0;
    if (outcome == 0 && failed != ENOENT) outcome = failed;
  }
  return outcome;
}

static int remove_entries(DIR *directory) {
  struct dirent *entry;
  int outcome = 0;
  while (outcome == 0 && (errno = 0, entry = readdir(directory)) != NULL) {
    if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
    if (unlinkat(dirfd(directory), entry->d_name, 0) == 0 || errno == ENOENT) continue;
    if (errno != EISDIR && errno != EPERM) return errno;
    int fd = openat(dirfd(directory), entry->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *inner = fd < 0 ? NULL : fdopendir(fd);
    if (inner == NULL) {
      int failure = errno;
      if (fd >= 0) close(fd);
      return failure;
    }
    outcome = remove_entries(inner);
    closedir(inner);
    if (outcome == 0 && unlinkat(dirfd(directory), entry->d_name, AT_REMOVEDIR) < 0) outcome = errno;
  }
  return outcome != 0 ? outcome : errno;
}

static int run_remove_directory(struct task *task) {
  DIR *directory = opendir(task->path);
  if (directory == NULL) return errno == ENOENT ? 0 : errno;
  int outcome = remove_entries(directory);
  closedir(directory);
  return outcome == 0 && rmdir(task->path) < 0 && errno != ENOENT ? errno : outcome;
}

/*
 * Only clean pages can be evicted, so the dirty ones are written first. A failure of that is not reported: those pages
 * are then clean too, and their reader sees what the disk has.
 */
static int evict_file(int directory, const char *name) {
  struct stat found;
  if (fstatat(directory, name, &found, 0) < 0) return errno;
  /* Closing a descriptor of `.lock` would release this process's lock. */
  if (!S_ISREG(found.st_mode) || found.st_size == 0 || name[0] == '.') return 0;
  int outcome = 0;
#ifdef __linux__
  int fd = openat(directory, name, O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno;
  /* The first call returns early if it has an older failure to report. */
  unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  if (sync_file_range(fd, 0, 0, flags) < 0) fdatasync(fd);
  outcome = posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
  close(fd);
#endif
  return outcome;
}

static int run_evict_files(struct task *task) {
  DIR *directory = opendir(task->path);
  if (directory == NULL) return errno == ENOENT ? 0 : errno;
  struct dirent *entry;
  int outcome = 0;
  while ((errno = 0, entry = readdir(directory)) != NULL) {
    int failed = evict_file(dirfd(directory), entry->d_name);
    if (outcome == 0) outcome = failed;
  }
  if (outcome == 0) outcome = errno;
  closedir(directory);
  return outcome;
}

static void execute(napi_env env, void *data) {
  (void)env;
  struct task *task = data;
  task->outcome = task->run(task);
}

static void release(struct task *task) {
  free(task->path);
  free(task->bytes);
  free(task);
}

static void complete(napi_env env, napi_status status, void *data) {
  struct task *task = data;
  napi_value outcome;
  napi_delete_async_work(env, task->work);
  if (napi_create_int32(env, status == napi_ok ? task->outcome : ECANCELED, &outcome) == napi_ok)
    napi_resolve_deferred(env, task->deferred, outcome);
  release(task);
}

static char *take_bytes(napi_env env, napi_value view, size_t *length) {
  void *bytes;
  if (napi_get_typedarray_info(env, view, NULL, length, &bytes, NULL, NULL) != napi_ok) return NULL;
  char *taken = malloc(*length + 1);
  if (taken != NULL && *length > 0) memcpy(taken, bytes, *length);
  return taken;
}

struct function {
  const char *name;
  int (*run)(struct task *);
  int takes_bytes;
};

/* The entry point of all exports. Takes (path, [bytes, syncsDirectory]) and returns a promise of `outcome`. */
static napi_value call(napi_env env, napi_callback_info info) {
  napi_value given[3], name;
  size_t count = 3;
  struct function *function;
  struct task *task = calloc(1, sizeof *task);
  if (task == NULL) return NULL;
  if (napi_get_cb_info(env, info, &count, given, NULL, (void **)&function) == napi_ok) {
    task->run = function->run;
    task->path = take_text(env, given[0]);
    if (function->takes_bytes) task->bytes = take_bytes(env, given[1], &task->length);
    /* The directory is synced by default. */
    if (napi_get_value_bool(env, given[2], &task->syncs_directory) != napi_ok) task->syncs_directory = true;
  }
  if (task->path == NULL || (function->takes_bytes && task->bytes == NULL) ||
      napi_create_string_utf8(env, function->name, NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_async_work(env, NULL, name, execute, complete, task, &task->work) != napi_ok) {
    release(task);
    return refuse(env, "a path is missing, or the bytes that go there");
  }
  napi_value promise = queue_work(env, task->work, &task->deferred);
  if (promise == NULL) release(task);
  return promise;
}

static struct function functions[] = {
    {"makeDirectory", run_make_directory, 0},
    {"syncDirectory", run_sync_directory, 0},
    {"syncFile", run_sync_file, 0},
    {"evictFiles", run_evict_files, 0},
    {"removeDirectory", run_remove_directory, 0},
    {"removeFiles", run_remove_files, 1},
    {"replaceFile", run_replace_file, 1},
    {"writeFiles", run_write_files, 1},
    {"runBatch", run_batch, 1},
};

NAPI_MODULE_INIT() {
  for (size_t index = 0; index < sizeof functions / sizeof *functions; index++)
    if (!export_function(env, exports, functions[index].name, call, &functions[index])) return NULL;
  return exports;
}

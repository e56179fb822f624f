/*
 * Allocates pages for later appends to a file in memory (tmpfs), on a separate thread while the appending thread
 * continues. Allocating pages is two thirds of the cost of such a write. Threads of libuv's pool could do it too, but
 * each wakes on the processor where it ran last, which is too often that of the appending thread.
 */
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <errno.h>
#include <fcntl.h>
#include <node_api.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include "addon.h"

enum { TMPFS = 0x01021994 };
/* An append to the file has to wait as long as one call lasts: a third of a microsecond for each page. */
enum { PIECE_BYTES = 64 << 10 };
/* On a volume that is this close to being full, nothing is allocated in advance. */
enum { FREE_TIMES = 64 };

struct request {
  struct request *next;
  int fd;
  off_t from, to;
  int is_of_use;
  napi_ref done;
};

struct allocator {
  pthread_t thread;
  pthread_mutex_t lock;
  pthread_cond_t changed;
  struct request *first, **last;
  int is_ending;
  napi_threadsafe_function tell;
};

/* The allocator of this JavaScript thread, after its first request. */
static _Thread_local struct allocator *own;

static void preallocate(struct request *request) {
  struct statfs volume;
  struct stat file;
  if (fstatfs(request->fd, &volume) != 0 || fstat(request->fd, &file) != 0) return;
  /*
   * If the volume is mounted with large pages, a write gets one as large as itself, but here the pages would be small.
   */
  request->is_of_use = volume.f_type == TMPFS && (off_t)file.st_blksize <= (off_t)volume.f_bsize;
  if (!request->is_of_use || (off_t)volume.f_bavail * (off_t)volume.f_bsize / FREE_TIMES < request->to - request->from) return;
  for (off_t at = request->from; at < request->to; at += PIECE_BYTES) {
    /* If appends were faster, there is nothing left to do. */
    if (fstat(request->fd, &file) != 0) return;
    if (file.st_size >= at + PIECE_BYTES) continue;
    while (fallocate(request->fd, FALLOC_FL_KEEP_SIZE, at, PIECE_BYTES) != 0)
      if (errno != EINTR) return;
  }
}

/* The next request, or NULL if the thread must end. */
static struct request *await_request(struct allocator *allocator) {
  pthread_mutex_lock(&allocator->lock);
  while (allocator->first == NULL && !allocator->is_ending) pthread_cond_wait(&allocator->changed, &allocator->lock);
  struct request *request = allocator->is_ending ? NULL : allocator->first;
  if (request != NULL && (allocator->first = request->next) == NULL) allocator->last = &allocator->first;
  pthread_mutex_unlock(&allocator->lock);
  return request;
}

static void *serve(void *argument) {
  struct allocator *allocator = argument;
  for (struct request *request; (request = await_request(allocator)) != NULL;) {
    preallocate(request);
    napi_call_threadsafe_function(allocator->tell, request, napi_tsfn_blocking);
  }
  return NULL;
}

static void tell(napi_env env, napi_value callback, void *context, void *data) {
  (void)callback, (void)context;
  struct request *request = data;
  napi_value done, nothing, is_of_use;
  if (env != NULL && napi_get_reference_value(env, request->done, &done) == napi_ok &&
      napi_get_undefined(env, &nothing) == napi_ok && napi_get_boolean(env, request->is_of_use, &is_of_use) == napi_ok) {
    napi_delete_reference(env, request->done);
    napi_call_function(env, nothing, done, 1, &is_of_use, NULL);
  }
  free(request);
}

static void end_allocator(void *data) {
  struct allocator *allocator = data;
  pthread_mutex_lock(&allocator->lock);
  allocator->is_ending = 1;
  pthread_cond_signal(&allocator->changed);
  pthread_mutex_unlock(&allocator->lock);
  pthread_join(allocator->thread, NULL);
  for (struct request *request = allocator->first, *next; request != NULL; request = next) {
    next = request->next;
    free(request);
  }
  free(allocator);
}

/* NULL if no thread can be started. */
static struct allocator *start_allocator(napi_env env) {
  struct allocator *allocator = calloc(1, sizeof *allocator);
  napi_value name;
  if (allocator == NULL) return NULL;
  allocator->last = &allocator->first;
  if (napi_create_string_utf8(env, "preallocate", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_threadsafe_function(env, NULL, NULL, name, 0, 1, NULL, NULL, NULL, tell, &allocator->tell) != napi_ok) {
    free(allocator);
    return NULL;
  }
  napi_unref_threadsafe_function(env, allocator->tell);
  pthread_mutex_init(&allocator->lock, NULL);
  pthread_cond_init(&allocator->changed, NULL);
  if (start_thread(&allocator->thread, serve, allocator) != 0) {
    napi_release_threadsafe_function(allocator->tell, napi_tsfn_abort);
    free(allocator);
    return NULL;
  }
  /* Cleanup hooks run in reverse order, so the thread has ended before the function that it calls is released. */
  napi_add_env_cleanup_hook(env, end_allocator, allocator);
  return allocator;
}

static int read_request(napi_env env, napi_callback_info info, struct request *request) {
  napi_value given[4];
  size_t count = 4;
  int64_t from, to;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < 4 ||
      napi_get_value_int32(env, given[0], &request->fd) != napi_ok || napi_get_value_int64(env, given[1], &from) != napi_ok ||
      napi_get_value_int64(env, given[2], &to) != napi_ok || napi_create_reference(env, given[3], 1, &request->done) != napi_ok)
    return 0;
  request->from = (off_t)from;
  request->to = (off_t)to;
  return 1;
}

/*
 * preallocate(fd, fromBytes, toBytes, done): false if it cannot be done; otherwise calls `done(isOfUse)` when the
 * descriptor is no longer used
 */
static napi_value call_preallocate(napi_env env, napi_callback_info info) {
  napi_value result;
  if (own == NULL) own = start_allocator(env);
  struct request *request = own == NULL ? NULL : calloc(1, sizeof *request);
  if (request != NULL && !read_request(env, info, request)) {
    free(request);
    napi_throw_type_error(env, NULL, "preallocate takes a descriptor, two positions and a function");
    return NULL;
  }
  if (request != NULL) {
    pthread_mutex_lock(&own->lock);
    *own->last = request;
    own->last = &request->next;
    pthread_cond_signal(&own->changed);
    pthread_mutex_unlock(&own->lock);
  }
  return napi_get_boolean(env, request != NULL, &result) == napi_ok ? result : NULL;
}

NAPI_MODULE_INIT() {
  return export_function(env, exports, "preallocate", call_preallocate, NULL) ? exports : NULL;
}

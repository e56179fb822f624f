/* Node-API helpers that the addons share. Include this file after defining NAPI_VERSION and after other headers. */
#pragma once
#include <node_api.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>

static inline napi_value number(napi_env env, int64_t given) {
  napi_value value;
  return napi_create_int64(env, given, &value) == napi_ok ? value : NULL;
}

static inline napi_value refuse(napi_env env, const char *message) {
  napi_throw_type_error(env, NULL, message);
  return NULL;
}

/* Returns a UTF-8 copy that the caller must free, or NULL if the value is not a string or allocation fails. */
static inline char *take_text(napi_env env, napi_value text) {
  size_t length;
  if (napi_get_value_string_utf8(env, text, NULL, 0, &length) != napi_ok) return NULL;
  char *taken = malloc(length + 1);
  if (taken != NULL) napi_get_value_string_utf8(env, text, taken, length + 1, &length);
  return taken;
}

/* Queues the work in libuv's pool and returns its promise. On failure, deletes the work, throws and returns NULL. */
static inline napi_value queue_work(napi_env env, napi_async_work work, napi_deferred *deferred) {
  napi_value promise;
  if (napi_create_promise(env, deferred, &promise) == napi_ok && napi_queue_async_work(env, work) == napi_ok) return promise;
  napi_delete_async_work(env, work);
  napi_throw_error(env, NULL, "libuv's pool takes nothing");
  return NULL;
}

/* Like pthread_create, but blocks all signals in the new thread, because Node's threads handle them. */
static inline int start_thread(pthread_t *thread, void *(*run)(void *), void *argument) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  int failure = pthread_create(thread, NULL, run, argument);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return failure;
}

/* The function receives `data` through napi_get_cb_info. */
static inline bool export_function(napi_env env, napi_value exports, const char *name, napi_callback call, void *data) {
  napi_value function;
  return napi_create_function(env, name, NAPI_AUTO_LENGTH, call, data, &function) == napi_ok &&
         napi_set_named_property(env, exports, name, function) == napi_ok;
}

typedef struct {
  const char *name;
  napi_callback call;
} Export;

static inline bool export_functions(napi_env env, napi_value exports, const Export *functions, size_t count) {
  for (size_t index = 0; index < count; index++)
    if (!export_function(env, exports, functions[index].name, functions[index].call, NULL)) return false;
  return true;
}

/*
 * Socket I/O for one thread: reads into the caller's buffers, vectored writes, sendfile, and a single JavaScript
 * callback for all ready sockets (engine/io/net/native-sockets.ts). Node's streams need several objects and callbacks
 * for each read and write; this addon needs only the system call.
 *
 * The sockets have their own epoll set, which the thread's libuv event loop watches. Only the libuv functions declared
 * below are used; they have not changed since libuv 1.19, and every Node release exports them.
 *
 * Other threads wake this thread through an eventfd in the same set, which costs half as much as Atomics.waitAsync.
 */
#define NAPI_VERSION 8
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <node_api.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "addon.h"

extern size_t uv_handle_size(int type);
extern const char *uv_handle_type_name(int type);
extern int uv_poll_init(struct uv_loop_s *loop, void *handle, int fd);
extern int uv_poll_start(void *handle, int events, void (*happened)(void *handle, int status, int events));
extern void uv_close(void *handle, void (*closed)(void *handle));
extern void uv_ref(void *handle);
extern void uv_unref(void *handle);
extern void *uv_handle_get_data(const void *handle);
extern void uv_handle_set_data(void *handle, void *data);
enum { poll_handle = 8, readable = 1 };

enum { events_at_once = 256, pieces_at_once = 256, looked_bytes = 1 << 20 };
enum { most_wakers = 4096, waker_slot = -1 };

/*
 * The process's eventfds, indexed by token; token 0 is invalid. They are reused but never closed: a thread may try to
 * wake a thread that has just exited, and by then a closed descriptor could have been reused for a log file.
 */
static struct {
  int fd;
  bool is_taken;
} wakers[most_wakers];
static int waker_count = 1;
static pthread_mutex_t wakers_lock = PTHREAD_MUTEX_INITIALIZER;

/* A free slot has the descriptor -1. */
typedef struct {
  int fd;
  int is_watched;
} Socket;

typedef struct {
  napi_env env;
  napi_ref happened;
  napi_async_cleanup_hook_handle cleanup;
  void *poll;
  int epoll;
  Socket *sockets; /* by slot */
  int slots;
  int watched;
  int waker;
  size_t received; /* bytes read since the event loop last polled */
  int32_t *events; /* pairs of slot and flags, read by JavaScript */
  napi_ref events_ref;
} Sockets;

/* Writes the events that are ready into `events`, and returns their number. */
static int take_events(Sockets *s) {
  struct epoll_event ready[events_at_once];
  int count = epoll_wait(s->epoll, ready, events_at_once, 0);
  for (int i = 0; i < count; i++) {
    s->events[2 * i] = (int32_t)ready[i].data.u32;
    s->events[2 * i + 1] = (int32_t)ready[i].events;
  }
  return count < 0 ? 0 : count;
}

static void on_happened(void *poll, int status, int events) {
  (void)status;
  (void)events;
  Sockets *s = uv_handle_get_data(poll);
  s->received = 0;
  int count = take_events(s);
  napi_handle_scope scope;
  napi_value happened, global, argument, result;
  if (count == 0 || napi_open_handle_scope(s->env, &scope) != napi_ok) return;
  if (napi_get_reference_value(s->env, s->happened, &happened) == napi_ok &&
      napi_get_global(s->env, &global) == napi_ok && napi_create_int32(s->env, count, &argument) == napi_ok &&
      napi_make_callback(s->env, NULL, global, happened, 1, &argument, &result) == napi_pending_exception) {
    napi_value error;
    if (napi_get_and_clear_last_exception(s->env, &error) == napi_ok) napi_fatal_exception(s->env, error);
  }
  napi_close_handle_scope(s->env, scope);
}

static void release_waker(int token) {
  pthread_mutex_lock(&wakers_lock);
  wakers[token].is_taken = false;
  pthread_mutex_unlock(&wakers_lock);
}

/* Returns the token of a free eventfd, or 0. */
static int take_waker(void) {
  pthread_mutex_lock(&wakers_lock);
  int token = 1;
  while (token < waker_count && wakers[token].is_taken) token++;
  if (token == waker_count) {
    int fd = token < most_wakers ? eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) : -1;
    if (fd < 0) token = 0;
    else {
      wakers[token].fd = fd;
      __atomic_store_n(&waker_count, token + 1, __ATOMIC_RELEASE);
    }
  }
  if (token != 0) wakers[token].is_taken = true;
  pthread_mutex_unlock(&wakers_lock);
  return token;
}

static void on_closed(void *poll) {
  Sockets *s = uv_handle_get_data(poll);
  napi_async_cleanup_hook_handle cleanup = s->cleanup;
  free(s->sockets);
  free(s);
  free(poll);
  napi_remove_async_cleanup_hook(cleanup);
}

/* Runs whenever a thread exits. Closes its sockets, so that the peers see a disconnect. */
static void on_cleanup(napi_async_cleanup_hook_handle handle, void *data) {
  (void)handle;
  Sockets *s = data;
  for (int slot = 0; slot < s->slots; slot++)
    if (s->sockets[slot].fd >= 0) close(s->sockets[slot].fd);
  uv_close(s->poll, on_closed);
  close(s->epoll);
  if (s->waker != 0) release_waker(s->waker);
}

/* A watched socket keeps the event loop alive, as Node's sockets do. */
static void set_watched(Sockets *s, int slot, int is_watched) {
  if (s->sockets[slot].is_watched == is_watched) return;
  s->sockets[slot].is_watched = is_watched;
  s->watched += is_watched ? 1 : -1;
  if (s->watched == 0) uv_unref(s->poll);
  else uv_ref(s->poll);
}

/* open(events, happened): call once per thread. Returns false if Node's libuv is incompatible or setup fails. */
static napi_value call_open(napi_env env, napi_callback_info info) {
  napi_value given[2], value;
  size_t count = 2, length = 0;
  void *events = NULL, *known = NULL;
  napi_typedarray_type type;
  struct uv_loop_s *loop;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < 2 ||
      napi_get_typedarray_info(env, given[0], &type, &length, &events, NULL, NULL) != napi_ok ||
      type != napi_int32_array || length < 2 * events_at_once)
    return refuse(env, "open takes an Int32Array for events and a function");
  if (napi_get_instance_data(env, &known) != napi_ok || known != NULL) return refuse(env, "sockets are open already");
  const char *name = uv_handle_type_name(poll_handle);
  int is_as_expected = name != NULL && strcmp(name, "poll") == 0 && napi_get_uv_event_loop(env, &loop) == napi_ok;
  Sockets *s = is_as_expected ? calloc(1, sizeof *s) : NULL;
  if (s == NULL) return napi_get_boolean(env, 0, &value) == napi_ok ? value : NULL;
  s->env = env;
  s->events = events;
  s->epoll = epoll_create1(EPOLL_CLOEXEC);
  s->poll = malloc(uv_handle_size(poll_handle));
  if (s->epoll < 0 || s->poll == NULL || uv_poll_init(loop, s->poll, s->epoll) != 0) {
    if (s->epoll >= 0) close(s->epoll);
    free(s->poll);
    free(s);
    return napi_get_boolean(env, 0, &value) == napi_ok ? value : NULL;
  }
  uv_handle_set_data(s->poll, s);
  uv_poll_start(s->poll, readable, on_happened);
  uv_unref(s->poll);
  napi_create_reference(env, given[0], 1, &s->events_ref);
  napi_create_reference(env, given[1], 1, &s->happened);
  napi_set_instance_data(env, s, NULL, NULL);
  napi_add_async_cleanup_hook(env, on_cleanup, s, &s->cleanup);
  return napi_get_boolean(env, 1, &value) == napi_ok ? value : NULL;
}

/* Reads `count` arguments into `given`. Returns the thread's sockets, or NULL on failure. */
static Sockets *begin(napi_env env, napi_callback_info info, napi_value *given, size_t count) {
  void *data = NULL;
  size_t got = count;
  if (napi_get_cb_info(env, info, &got, given, NULL, NULL) != napi_ok || got < count ||
      napi_get_instance_data(env, &data) != napi_ok)
    return NULL;
  return data;
}

/* Like `begin`, for calls whose first argument is a slot. Returns the slot's descriptor, or -1. */
static int begin_on(napi_env env, napi_callback_info info, napi_value *given, size_t count, Sockets **sockets) {
  int32_t at;
  Sockets *s = *sockets = begin(env, info, given, count);
  if (s == NULL || napi_get_value_int32(env, given[0], &at) != napi_ok || at < 0 || at >= s->slots) return -1;
  return s->sockets[at].fd;
}

/*
 * lookAgain(): polls again and returns the number of events. Returns 0 once `looked_bytes` have been received, so that
 * the data is written while it is still in the CPU cache.
 */
static napi_value call_look_again(napi_env env, napi_callback_info info) {
  Sockets *s = begin(env, info, NULL, 0);
  if (s == NULL) return refuse(env, "the sockets are not open");
  return number(env, s->received < looked_bytes ? take_events(s) : 0);
}

/*
 * wakeToken(): returns the token that other threads use to wake this thread, or 0 on failure. The eventfd is
 * edge-triggered, so it never needs to be read.
 */
static napi_value call_wake_token(napi_env env, napi_callback_info info) {
  Sockets *s = begin(env, info, NULL, 0);
  if (s == NULL) return refuse(env, "the sockets are not open");
  int token = s->waker == 0 ? take_waker() : 0;
  struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.u32 = (uint32_t)waker_slot};
  if (token != 0 && epoll_ctl(s->epoll, EPOLL_CTL_ADD, wakers[token].fd, &event) == 0) s->waker = token;
  else if (token != 0) release_waker(token);
  return number(env, s->waker);
}

/* wake(token): may be called from any thread. */
static napi_value call_wake(napi_env env, napi_callback_info info) {
  napi_value given[1];
  size_t count = 1;
  int32_t token;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok ||
      napi_get_value_int32(env, given[0], &token) != napi_ok || token < 1 ||
      token >= __atomic_load_n(&waker_count, __ATOMIC_ACQUIRE))
    return refuse(env, "wake takes the token of a thread");
  eventfd_write(wakers[token].fd, 1);
  return NULL;
}

static int64_t outcome(ssize_t done) { return done < 0 ? -errno : done; }

/*
 * add(slot, fd): duplicates the descriptor and registers the duplicate. Returns 0 or a negative errno. Both steps are
 * in one call, because a thread that exited between them would leak the connection and leave its peer waiting.
 */
static napi_value call_add(napi_env env, napi_callback_info info) {
  napi_value given[2];
  int32_t slot, fd;
  Sockets *s = begin(env, info, given, 2);
  if (s == NULL || napi_get_value_int32(env, given[0], &slot) != napi_ok || slot < 0 ||
      napi_get_value_int32(env, given[1], &fd) != napi_ok || fd < 0)
    return refuse(env, "add takes a slot and a descriptor");
  if (slot >= s->slots) {
    int slots = slot < 64 ? 64 : slot * 2;
    Socket *sockets = realloc(s->sockets, (size_t)slots * sizeof *sockets);
    if (sockets == NULL) return number(env, -ENOMEM);
    for (int i = s->slots; i < slots; i++) sockets[i] = (Socket){.fd = -1};
    s->sockets = sockets;
    s->slots = slots;
  }
  if (s->sockets[slot].fd >= 0) return refuse(env, "the slot is taken");
  struct epoll_event event = {.events = EPOLLIN, .data.u32 = (uint32_t)slot};
  int own = fcntl(fd, F_DUPFD_CLOEXEC, 3);
  if (own < 0) return number(env, -errno);
  if (epoll_ctl(s->epoll, EPOLL_CTL_ADD, own, &event) != 0) {
    int failure = errno;
    close(own);
    return number(env, -failure);
  }
  s->sockets[slot].fd = own;
  set_watched(s, slot, 1);
  return number(env, 0);
}

/* watch(slot, flags): sets the epoll event mask. -1 disables all events, including errors. */
static napi_value call_watch(napi_env env, napi_callback_info info) {
  napi_value given[2];
  int32_t slot, flags;
  Sockets *s;
  int fd = begin_on(env, info, given, 2, &s);
  if (fd < 0 || napi_get_value_int32(env, given[0], &slot) != napi_ok ||
      napi_get_value_int32(env, given[1], &flags) != napi_ok)
    return refuse(env, "watch takes an open slot and flags");
  struct epoll_event event = {.events = (uint32_t)flags, .data.u32 = (uint32_t)slot};
  set_watched(s, slot, flags > 0);
  if (flags == -1) return number(env, outcome(epoll_ctl(s->epoll, EPOLL_CTL_DEL, fd, &event)));
  int done = epoll_ctl(s->epoll, EPOLL_CTL_MOD, fd, &event);
  if (done != 0 && errno == ENOENT) done = epoll_ctl(s->epoll, EPOLL_CTL_ADD, fd, &event);
  return number(env, outcome(done));
}

/* read(slot, into): returns the number of bytes read, 0 at EOF, or a negative errno. */
static napi_value call_read(napi_env env, napi_callback_info info) {
  napi_value given[2];
  void *data;
  size_t length;
  Sockets *s;
  int fd = begin_on(env, info, given, 2, &s);
  if (fd < 0 || napi_get_typedarray_info(env, given[1], NULL, &length, &data, NULL, NULL) != napi_ok || length == 0)
    return refuse(env, "read takes an open slot and bytes with room");
  ssize_t received = recv(fd, data, length, 0);
  if (received > 0) s->received += (size_t)received;
  return number(env, outcome(received));
}

/*
 * write(slot, pieces, from, to, skip, more): writes pieces[from .. to), skipping the first `skip` bytes. `more` sets
 * MSG_MORE.
 */
static napi_value call_write(napi_env env, napi_callback_info info) {
  napi_value given[6], piece;
  uint32_t from, to, skip;
  int32_t more;
  struct iovec vectors[pieces_at_once];
  Sockets *s;
  int fd = begin_on(env, info, given, 6, &s);
  if (fd < 0 || napi_get_value_uint32(env, given[2], &from) != napi_ok ||
      napi_get_value_uint32(env, given[3], &to) != napi_ok || napi_get_value_uint32(env, given[4], &skip) != napi_ok ||
      napi_get_value_int32(env, given[5], &more) != napi_ok || from >= to)
    return refuse(env, "write takes an open slot, pieces, their bounds, what to skip and what follows");
  if (to - from > pieces_at_once) {
    to = from + pieces_at_once;
    more = 1;
  }
  for (uint32_t i = from; i < to; i++) {
    struct iovec *vector = &vectors[i - from];
    if (napi_get_element(env, given[1], i, &piece) != napi_ok ||
        napi_get_typedarray_info(env, piece, NULL, &vector->iov_len, &vector->iov_base, NULL, NULL) != napi_ok)
      return refuse(env, "pieces are bytes");
  }
  if (skip > vectors[0].iov_len) return refuse(env, "more is skipped than the first piece has");
  vectors[0].iov_base = (char *)vectors[0].iov_base + skip;
  vectors[0].iov_len -= skip;
  struct msghdr message = {.msg_iov = vectors, .msg_iovlen = to - from};
  return number(env, outcome(sendmsg(fd, &message, MSG_NOSIGNAL | (more ? MSG_MORE : 0))));
}

/* sendFile(slot, fd, position, length): returns the number of bytes sent, 0 at EOF, or a negative errno. */
static napi_value call_send_file(napi_env env, napi_callback_info info) {
  napi_value given[4];
  int32_t file;
  int64_t position, length;
  Sockets *s;
  int fd = begin_on(env, info, given, 4, &s);
  if (fd < 0 || napi_get_value_int32(env, given[1], &file) != napi_ok ||
      napi_get_value_int64(env, given[2], &position) != napi_ok ||
      napi_get_value_int64(env, given[3], &length) != napi_ok || position < 0 || length <= 0)
    return refuse(env, "sendFile takes an open slot, a descriptor, a position and a length");
  off_t at = position;
  return number(env, outcome(sendfile(fd, file, &at, (size_t)length)));
}

/* shutDown(slot): shuts down the socket's write side. */
static napi_value call_shut_down(napi_env env, napi_callback_info info) {
  napi_value given[1];
  Sockets *s;
  int fd = begin_on(env, info, given, 1, &s);
  return fd < 0 ? refuse(env, "shutDown takes an open slot") : number(env, outcome(shutdown(fd, SHUT_WR)));
}

/* descriptor(slot): returns the socket's descriptor without transferring ownership. */
static napi_value call_descriptor(napi_env env, napi_callback_info info) {
  napi_value given[1];
  Sockets *s;
  int fd = begin_on(env, info, given, 1, &s);
  return fd < 0 ? refuse(env, "descriptor takes an open slot") : number(env, fd);
}

/* close(slot, reset) */
static napi_value call_close(napi_env env, napi_callback_info info) {
  napi_value given[2];
  int32_t slot, reset;
  Sockets *s;
  int fd = begin_on(env, info, given, 2, &s);
  if (fd < 0 || napi_get_value_int32(env, given[0], &slot) != napi_ok ||
      napi_get_value_int32(env, given[1], &reset) != napi_ok)
    return refuse(env, "close takes an open slot and whether to reset");
  struct linger at_once = {.l_onoff = 1, .l_linger = 0};
  if (reset) setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  s->sockets[slot].fd = -1;
  set_watched(s, slot, 0);
  /* Closing does not remove a socket from the epoll set while a duplicate descriptor is open. */
  epoll_ctl(s->epoll, EPOLL_CTL_DEL, fd, NULL);
  return number(env, outcome(close(fd)));
}

NAPI_MODULE_INIT() {
  const Export functions[] = {
      {"open", call_open}, {"add", call_add}, {"watch", call_watch}, {"read", call_read},
      {"write", call_write}, {"sendFile", call_send_file}, {"descriptor", call_descriptor}, {"shutDown", call_shut_down},
      {"close", call_close}, {"lookAgain", call_look_again}, {"wakeToken", call_wake_token}, {"wake", call_wake},
  };
  return export_functions(env, exports, functions, sizeof functions / sizeof *functions) ? exports : NULL;
}

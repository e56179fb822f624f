/*
 * File descriptor operations that Node lacks:
 *
 * - Passing a connection to another thread through a duplicate descriptor, so that the accepting thread can close its
 *   own (engine/io/net/hand-over.ts). If that thread exits before the duplicate is taken, the connection is closed.
 * - Checking whether a file range is in the page cache, and can be read without blocking (engine/io/disk/real-file.ts).
 * - Checking whether a connection's remote host still responds (engine/io/net/host-line.ts).
 */
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <node_api.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* cachestat was added in Linux 6.5, so older headers lack it. Its number is the same on every architecture. */
#ifndef SYS_cachestat
#define SYS_cachestat 451
#endif
struct cached_range { uint64_t position, length; };
struct cached_pages { uint64_t cached, dirty, writeback, evicted, recently_evicted; };

/*
 * A connection that one thread offers to another. Unlike descriptors, offer numbers are never reused, so a stale number
 * cannot refer to an unrelated file.
 */
typedef struct Offer {
  struct Offer *next;
  napi_env from;
  int64_t number;
  int fd;
} Offer;
static pthread_mutex_t offers_lock = PTHREAD_MUTEX_INITIALIZER;
static Offer *offers;
static int64_t offers_made;

/* Runs whenever a thread exits. Closes its unclaimed offers, so that the peers see a disconnect. */
static void close_offers(void *env) {
  pthread_mutex_lock(&offers_lock);
  for (Offer **at = &offers; *at != NULL;) {
    Offer *offer = *at;
    if (offer->from != env) {
      at = &offer->next;
      continue;
    }
    *at = offer->next;
    close(offer->fd);
    free(offer);
  }
  pthread_mutex_unlock(&offers_lock);
}

#define MOST_ARGUMENTS 4

/* Reads `wanted` integer arguments. If one is missing or invalid, throws `usage` and returns false. */
static int read_numbers(napi_env env, napi_callback_info info, size_t wanted, int64_t *numbers, const char *usage) {
  napi_value given[MOST_ARGUMENTS];
  size_t count = MOST_ARGUMENTS;
  int are_well = napi_get_cb_info(env, info, &count, given, NULL, NULL) == napi_ok && count >= wanted;
  for (size_t i = 0; are_well && i < wanted; i++) are_well = napi_get_value_int64(env, given[i], &numbers[i]) == napi_ok;
  if (!are_well) napi_throw_range_error(env, NULL, usage);
  return are_well;
}

/* offer(fd): duplicates the descriptor and returns the offer number, or -1 on failure. */
static napi_value call_offer(napi_env env, napi_callback_info info) {
  napi_value value;
  int64_t fd, number = -1;
  if (!read_numbers(env, info, 1, &fd, "offer takes a descriptor")) return NULL;
  Offer *offer = malloc(sizeof *offer);
  int own = offer == NULL ? -1 : fcntl((int)fd, F_DUPFD_CLOEXEC, 3);
  if (own < 0) free(offer);
  else {
    pthread_mutex_lock(&offers_lock);
    number = offers_made++;
    *offer = (Offer){.next = offers, .from = env, .number = number, .fd = own};
    offers = offer;
    pthread_mutex_unlock(&offers_lock);
  }
  return napi_create_int64(env, number, &value) == napi_ok ? value : NULL;
}

/* take(number): returns the descriptor, which the caller must close, or -1 if the offer no longer exists. */
static napi_value call_take(napi_env env, napi_callback_info info) {
  napi_value value;
  int64_t number;
  if (!read_numbers(env, info, 1, &number, "take takes the number of an offer")) return NULL;
  int fd = -1;
  pthread_mutex_lock(&offers_lock);
  for (Offer **at = &offers; *at != NULL; at = &(*at)->next) {
    Offer *offer = *at;
    if (offer->number != number) continue;
    fd = offer->fd;
    *at = offer->next;
    free(offer);
    break;
  }
  pthread_mutex_unlock(&offers_lock);
  return napi_create_int32(env, fd, &value) == napi_ok ? value : NULL;
}

/* duplicate(fd): returns the new descriptor, or -1 */
static napi_value call_duplicate(napi_env env, napi_callback_info info) {
  napi_value value;
  int64_t fd;
  if (!read_numbers(env, info, 1, &fd, "duplicate takes a descriptor")) return NULL;
  return napi_create_int32(env, fcntl((int)fd, F_DUPFD_CLOEXEC, 3), &value) == napi_ok ? value : NULL;
}

/* close(fd): closes a descriptor from `duplicate` or `take` */
static napi_value call_close(napi_env env, napi_callback_info info) {
  int64_t fd;
  if (read_numbers(env, info, 1, &fd, "close takes a descriptor")) close((int)fd);
  return NULL;
}

/* Uses cachestat, which is cheap but also counts pages that are still being read from disk. */
static int has_pages(int fd, uint64_t first, uint64_t end, uint64_t page_bytes) {
  struct cached_range range = {first * page_bytes, (end - first) * page_bytes};
  struct cached_pages pages = {0};
  return syscall(SYS_cachestat, fd, &range, &pages, 0) == 0 && pages.cached >= end - first;
}

/* Uses mincore, which counts only pages that are ready to read, and also works on older kernels and overlayfs. */
static int are_resident(int fd, uint64_t first, uint64_t end, uint64_t page_bytes) {
  unsigned char pages[1024];
  for (; first < end; first += sizeof pages) {
    size_t count = end - first < sizeof pages ? end - first : sizeof pages;
    void *mapped = mmap(NULL, count * page_bytes, PROT_READ, MAP_SHARED, fd, (off_t)(first * page_bytes));
    if (mapped == MAP_FAILED) return 0;
    int are_all = mincore(mapped, count * page_bytes, pages) == 0;
    munmap(mapped, count * page_bytes);
    for (size_t index = 0; are_all && index < count; index++) are_all = pages[index] & 1;
    if (!are_all) return 0;
  }
  return 1;
}

static int is_cached(int fd, uint64_t position, uint64_t length, uint64_t ahead) {
  uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
  uint64_t first = position / page_bytes, end = (position + length + page_bytes - 1) / page_bytes;
  if (ahead == 0) return has_pages(fd, first, end, page_bytes) || are_resident(fd, first, end, page_bytes);
  struct stat file;
  if (!are_resident(fd, first, end, page_bytes) || fstat(fd, &file) != 0) return 0;
  if ((uint64_t)file.st_size <= position + length) return 1;
  uint64_t rest = (uint64_t)file.st_size - position - length;
  return is_cached(fd, position + length, rest < ahead ? rest : ahead, 0);
}

/* isCached(fd, positionBytes, lengthBytes, aheadBytes): also returns false if the kernel cannot be queried. */
static napi_value call_is_cached(napi_env env, napi_callback_info info) {
  static const char usage[] = "isCached takes a descriptor, a position and two lengths";
  napi_value value;
  int64_t given[4];
  if (!read_numbers(env, info, 4, given, usage)) return NULL;
  if (given[1] < 0 || given[2] < 0 || given[3] < 0) {
    napi_throw_range_error(env, NULL, usage);
    return NULL;
  }
  int found = given[2] == 0 || is_cached((int)given[0], (uint64_t)given[1], (uint64_t)given[2], (uint64_t)given[3]);
  return napi_get_boolean(env, found, &value) == napi_ok ? value : NULL;
}

/* addressOf(typedArray): returns the low 32 bits of the address of its first element. */
static napi_value call_address_of(napi_env env, napi_callback_info info) {
  napi_value array, value;
  size_t count = 1;
  void *data;
  if (napi_get_cb_info(env, info, &count, &array, NULL, NULL) != napi_ok ||
      napi_get_typedarray_info(env, array, NULL, NULL, &data, NULL, NULL) != napi_ok) {
    napi_throw_type_error(env, NULL, "addressOf takes a typed array");
    return NULL;
  }
  return napi_create_uint32(env, (uint32_t)(uintptr_t)data, &value) == napi_ok ? value : NULL;
}

static int set_option(int fd, int level, int name, int value) {
  return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

/* The number of consecutive unanswered probes that closes a connection. This is the maximum that Linux allows. */
#define MOST_PROBES 127

/*
 * keepProbing(fd): makes the kernel send a keep-alive probe after each second without an ACK. Setting the idle time
 * rearms the timer, so a connection that has already been idle for a second is probed immediately. Returns false if an
 * option cannot be set.
 */
static napi_value call_keep_probing(napi_env env, napi_callback_info info) {
  napi_value value;
  int64_t given;
  if (!read_numbers(env, info, 1, &given, "keepProbing takes a descriptor")) return NULL;
  int fd = (int)given;
  int is_set = set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1) && set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, MOST_PROBES) &&
               set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, 1) && set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, 1);
  return napi_get_boolean(env, is_set, &value) == napi_ok ? value : NULL;
}

/* msSinceAcknowledgement(fd): returns the time since the last ACK, or -1 if TCP_INFO is unavailable. */
static napi_value call_ms_since_acknowledgement(napi_env env, napi_callback_info info) {
  napi_value value;
  int64_t fd;
  if (!read_numbers(env, info, 1, &fd, "msSinceAcknowledgement takes a descriptor")) return NULL;
  struct tcp_info state = {0};
  socklen_t length = sizeof state;
  int is_told = getsockopt((int)fd, IPPROTO_TCP, TCP_INFO, &state, &length) == 0;
  return napi_create_int64(env, is_told ? (int64_t)state.tcpi_last_ack_recv : -1, &value) == napi_ok ? value : NULL;
}

static int export_function(napi_env env, napi_value exports, const char *name, napi_callback call) {
  napi_value function;
  return napi_create_function(env, name, NAPI_AUTO_LENGTH, call, NULL, &function) == napi_ok &&
         napi_set_named_property(env, exports, name, function) == napi_ok;
}

NAPI_MODULE_INIT() {
  int is_whole = napi_add_env_cleanup_hook(env, close_offers, env) == napi_ok &&
                 export_function(env, exports, "offer", call_offer) && export_function(env, exports, "take", call_take) &&
                 export_function(env, exports, "duplicate", call_duplicate) &&
                 export_function(env, exports, "close", call_close) &&
                 export_function(env, exports, "isCached", call_is_cached) &&
                 export_function(env, exports, "addressOf", call_address_of) &&
                 export_function(env, exports, "keepProbing", call_keep_probing) &&
                 export_function(env, exports, "msSinceAcknowledgement", call_ms_since_acknowledgement);
  return is_whole ? exports : NULL;
}

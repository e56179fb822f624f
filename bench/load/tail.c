/*
 * Consumers that follow producers: each connection reads its share of a topic's partitions, each time from where its
 * last response ended. One thread.
 *
 *   tail SPEC host ports connections warm-up-ms duration-ms offset-at partitions-at
 *
 * SPEC: repeated (u32 connection, u32 length, frame), a Fetch request of version 11 for each connection.
 * offset-at: where a request has the fetch offset of its first partition; partitions-at: where a response has the
 * number of its partitions. One line of JSON at the end.
 */
#define _GNU_SOURCE
#include "common.h"
#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#define MAX_CONNECTIONS 64
#define IN_BYTES (16 << 20)
/* A partition in a request: index, leader epoch, fetch offset, start of the log, limit */
#define ENTRY_BYTES 28
#define INDEX_BEFORE_OFFSET 8
/* A partition in a response: index, error code, three offsets; then aborted transactions, and the replica to prefer */
#define ERROR_AT 4
#define ABORTED_AT 30
#define ABORTED_BYTES 16
#define BATCH_HEAD_BYTES 27
#define LAST_OFFSET_DELTA_AT 23

typedef struct {
  int fd;
  char *frame, *in;
  uint32_t length, in_length;
} Reader;

static Reader readers[MAX_CONNECTIONS];
static int reader_count, offset_at, partitions_at;
static int64_t warm_until_ns, end_ns;
static uint64_t records, record_bytes;

static void read_spec(const char *path) {
  FILE *file = fopen(path, "rb");
  if (!file) die(path);
  uint32_t head[2];
  while (fread(head, 4, 2, file) == 2) {
    if (head[0] >= (uint32_t)reader_count || head[1] < (uint32_t)offset_at + 8) die("spec");
    Reader *r = &readers[head[0]];
    r->frame = malloc(head[1]);
    r->length = head[1];
    if (!r->frame || fread(r->frame, 1, head[1], file) != head[1]) die("spec");
  }
  fclose(file);
}

static void request(Reader *r) {
  for (uint32_t sent = 0; sent < r->length;) {
    ssize_t taken = send(r->fd, r->frame + sent, r->length - sent, MSG_NOSIGNAL);
    if (taken < 0) die("send");
    sent += (uint32_t)taken;
  }
}

static char *offset_of(Reader *r, uint32_t partition) {
  for (char *at = r->frame + offset_at; at + 8 <= r->frame + r->length; at += ENTRY_BYTES)
    if (be32(at - INDEX_BEFORE_OFFSET) == partition) return at;
  fprintf(stderr, "partition %u was not asked for\n", partition);
  exit(3);
}

static void take_batches(char *offset, const char *at, const char *end, int is_counted) {
  while (end - at >= BATCH_HEAD_BYTES) {
    int64_t size = 12 + (int64_t)be32(at + 8);
    if (end - at < size) return;
    int64_t next = be64(at) + be32(at + LAST_OFFSET_DELTA_AT) + 1;
    if (is_counted) {
      records += (uint64_t)(next - be64(offset));
      record_bytes += (uint64_t)size;
    }
    put_be64(offset, next);
    at += size;
  }
}

static void on_response(Reader *r, uint32_t size, int is_counted) {
  const char *at = r->in + partitions_at, *end = r->in + size;
  if (end - at < 4) die("response too short");
  uint32_t count = be32(at);
  at += 4;
  for (uint32_t i = 0; i < count; i++) {
    if (end - at < ABORTED_AT + 12) die("response too short");
    if (at[ERROR_AT] || at[ERROR_AT + 1]) {
      fprintf(stderr, "partition %u: error %d\n", be32(at), at[ERROR_AT] << 8 | (uint8_t)at[ERROR_AT + 1]);
      exit(3);
    }
    char *offset = offset_of(r, be32(at));
    int32_t aborted = (int32_t)be32(at + ABORTED_AT);
    at += ABORTED_AT + 8 + (aborted > 0 ? (int64_t)aborted * ABORTED_BYTES : 0);
    if (end - at < 4) die("response too short");
    int32_t length = (int32_t)be32(at);
    at += 4;
    if (length <= 0) continue;
    if (end - at < length) die("response too short");
    take_batches(offset, at, at + length, is_counted);
    at += length;
  }
}

static void readable(Reader *r) {
  ssize_t length = recv(r->fd, r->in + r->in_length, IN_BYTES - r->in_length, MSG_DONTWAIT);
  if (length < 0 && errno == EAGAIN) return;
  if (length <= 0) die("the broker closed a connection");
  r->in_length += (uint32_t)length;
  if (r->in_length < 4) return;
  uint32_t size = be32(r->in) + 4;
  if (size > IN_BYTES) die("response too large");
  if (r->in_length < size) return;
  int64_t now = now_ns();
  on_response(r, size, now >= warm_until_ns && now <= end_ns);
  r->in_length = 0;
  request(r);
}

int main(int argc, char **argv) {
  if (argc != 9) {
    fprintf(stderr, "usage: tail SPEC host ports connections warm-up-ms duration-ms offset-at partitions-at\n");
    return 2;
  }
  struct sockaddr_in addresses[MAX_PORTS] = {0};
  int port_count = read_addresses(argv[2], argv[3], addresses);
  reader_count = atoi(argv[4]);
  offset_at = atoi(argv[7]);
  partitions_at = atoi(argv[8]);
  if (reader_count < 1 || reader_count > MAX_CONNECTIONS) return 2;
  read_spec(argv[1]);
  int epoll = epoll_create1(0);
  for (int i = 0; i < reader_count; i++) {
    Reader *r = &readers[i];
    /* At the start of a page: some processors copy from the kernel much slower to other places. */
    r->in = aligned_alloc(4096, IN_BYTES);
    if (!r->frame || !r->in) die("no frame");
    r->fd = connect_to(&addresses[i % port_count]);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = r};
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, r->fd, &event) != 0) die("epoll_ctl");
    request(r);
  }
  warm_until_ns = now_ns() + atoll(argv[5]) * 1000000;
  end_ns = warm_until_ns + atoll(argv[6]) * 1000000;
  struct epoll_event events[MAX_CONNECTIONS];
  while (now_ns() < end_ns) {
    int count = epoll_wait(epoll, events, MAX_CONNECTIONS, 20);
    for (int i = 0; i < count; i++) readable(events[i].data.ptr);
  }
  printf("{\"records\":%llu,\"bytes\":%llu,\"seconds\":%.6f}\n", (unsigned long long)records,
         (unsigned long long)record_bytes, (double)(end_ns - warm_until_ns) / 1e9);
  return 0;
}

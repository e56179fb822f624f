/*
 * Runs transactions back to back on each connection, in a single thread. Each sends one Produce request with all its
 * records and then EndTxn, waiting for both responses. The next one uses the epoch that EndTxn returned (KIP-890). This
 * matches the cost for a producer that waits for each commit.
 *
 *   transactions SPEC host port warm-up-ms duration-ms
 *
 * SPEC, in native byte order: a Head, and for each producer a Shape, its patches, its Produce frame and its EndTxn
 * frame. Frames are built with epoch 0. Checksums are patched with the precomputed effect of each epoch bit, so batches
 * are never read here. As in real clients, a rejected request is retried after a short delay. Ten seconds of rejections
 * end the run. The result is one line of JSON.
 */
#define _GNU_SOURCE
#include "common.h"
#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#define MAX_PRODUCERS 4096
#define IN_BYTES (64 << 10)
#define AGAIN_NS 5000000LL
#define TIMEOUT_NS 10000000000LL

typedef struct {
  uint32_t producers, partitions;
  uint32_t error_at, error_step; /* offset and stride of the partition error codes in a Produce response */
  uint32_t end_error_at;         /* offset of the EndTxn error code, followed by the producer ID and epoch */
} Head;

typedef struct {
  uint32_t patches, produce_length, end_length, end_epoch_at, first_epoch;
} Shape;

/* The positions of a batch's epoch and checksum, its checksum with epoch 0, and the effect of each epoch bit. */
typedef struct {
  uint32_t epoch_at, crc_at, crc, effects[16];
} Patch;

typedef struct {
  Shape shape;
  Patch *patches;
  char *produce, *end, *in;
  uint32_t in_length;
  int fd, is_ending;
  int64_t begun_ns, sent_ns;
  int64_t again_ns; /* time of the next retry, or 0 while waiting for a response */
} Producer;

static Head head;
static Producer producers[MAX_PRODUCERS];
static uint32_t *latencies;
static uint64_t latency_count, latency_capacity, all_transactions, retries;
static int64_t warm_until_ns, end_ns;

static void *read_bytes(FILE *file, size_t length) {
  void *bytes = malloc(length + 1);
  if (!bytes || fread(bytes, 1, length, file) != length) die("spec");
  return bytes;
}

static void read_spec(const char *path) {
  FILE *file = fopen(path, "rb");
  if (!file) die(path);
  if (fread(&head, sizeof head, 1, file) != 1 || head.producers > MAX_PRODUCERS) die("spec");
  for (uint32_t i = 0; i < head.producers; i++) {
    Producer *p = &producers[i];
    if (fread(&p->shape, sizeof p->shape, 1, file) != 1) die("spec");
    p->patches = read_bytes(file, p->shape.patches * sizeof(Patch));
    p->produce = read_bytes(file, p->shape.produce_length);
    p->end = read_bytes(file, p->shape.end_length);
    p->in = malloc(IN_BYTES);
  }
  fclose(file);
}

static void put16(char *at, uint32_t value) {
  at[0] = (char)(value >> 8);
  at[1] = (char)value;
}

static uint32_t get16(const char *at) { return (uint32_t)(uint8_t)at[0] << 8 | (uint8_t)at[1]; }

static void set_epoch(Producer *p, uint32_t epoch) {
  for (uint32_t i = 0; i < p->shape.patches; i++) {
    const Patch *patch = &p->patches[i];
    uint32_t crc = patch->crc;
    for (int bit = 0; bit < 16; bit++)
      if (epoch >> bit & 1) crc ^= patch->effects[bit];
    crc = htonl(crc);
    memcpy(p->produce + patch->crc_at, &crc, 4);
    put16(p->produce + patch->epoch_at, epoch);
  }
  put16(p->end + p->shape.end_epoch_at, epoch);
}

/* A request always fits in the socket buffer, because nothing else is in flight. */
static void send_request(Producer *p, int64_t now) {
  const char *bytes = p->is_ending ? p->end : p->produce;
  uint32_t length = p->is_ending ? p->shape.end_length : p->shape.produce_length;
  for (uint32_t sent = 0; sent < length;) {
    ssize_t taken = send(p->fd, bytes + sent, length - sent, MSG_NOSIGNAL);
    if (taken < 0) die("send");
    sent += (uint32_t)taken;
  }
  p->again_ns = 0;
  p->sent_ns = now;
}

static void refused(Producer *p, uint32_t code, int64_t now) {
  if (now - p->begun_ns > TIMEOUT_NS) {
    fprintf(stderr, "%s was refused for ten seconds, last with error %u\n", p->is_ending ? "EndTxn" : "Produce", code);
    exit(3);
  }
  retries++;
  p->again_ns = now + AGAIN_NS;
}

static void produced(Producer *p, uint32_t length, int64_t now) {
  for (uint32_t i = 0; i < head.partitions; i++) {
    uint32_t at = head.error_at + i * head.error_step;
    if (at + 2 > length) die("response too short");
    uint32_t code = get16(p->in + at);
    /* An error message may shift the later fields, and the whole request is retried anyway. */
    if (code != 0) return refused(p, code, now);
  }
  p->is_ending = 1;
  send_request(p, now);
}

static void ended(Producer *p, uint32_t length, int64_t now) {
  if (length < head.end_error_at + 12) die("response too short");
  uint32_t code = get16(p->in + head.end_error_at);
  if (code != 0) return refused(p, code, now);
  uint32_t epoch = get16(p->in + head.end_error_at + 10);
  if (epoch <= p->shape.first_epoch) {
    fprintf(stderr, "a producer has used up its epochs: take more connections, or fewer seconds\n");
    exit(3);
  }
  all_transactions++;
  /* On a slow broker, the round lasts until its first transaction has ended. */
  if (latency_count == 0 && now > end_ns) end_ns = now;
  if (now >= warm_until_ns && now <= end_ns && latency_count < latency_capacity)
    latencies[latency_count++] = (uint32_t)((now - p->begun_ns) / 1000);
  set_epoch(p, epoch);
  p->is_ending = 0;
  p->begun_ns = now;
  send_request(p, now);
}

static void readable(Producer *p) {
  ssize_t length = recv(p->fd, p->in + p->in_length, IN_BYTES - p->in_length, MSG_DONTWAIT);
  if (length < 0 && errno == EAGAIN) return;
  if (length <= 0) die("the broker closed a connection");
  p->in_length += (uint32_t)length;
  if (p->in_length < 4) return;
  uint32_t size = be32(p->in) + 4;
  if (size > IN_BYTES) die("response too large");
  if (p->in_length < size) return;
  p->in_length = 0;
  if (p->is_ending) ended(p, size, now_ns());
  else produced(p, size, now_ns());
}

static uint32_t quantile(double q) { return quantile_of(latencies, (int64_t)latency_count, q); }

int main(int argc, char **argv) {
  if (argc != 6) {
    fprintf(stderr, "usage: transactions SPEC host port warm-up-ms duration-ms\n");
    return 2;
  }
  read_spec(argv[1]);
  struct sockaddr_in addresses[MAX_PORTS] = {0};
  read_addresses(argv[2], argv[3], addresses);
  latency_capacity = 16 << 20;
  latencies = malloc(latency_capacity * sizeof *latencies);
  int epoll = epoll_create1(0);
  for (uint32_t i = 0; i < head.producers; i++) {
    Producer *p = &producers[i];
    p->fd = connect_to(&addresses[0]);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = p};
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, p->fd, &event) != 0) die("epoll_ctl");
  }
  int64_t start_ns = now_ns();
  warm_until_ns = start_ns + atoll(argv[4]) * 1000000;
  end_ns = warm_until_ns + atoll(argv[5]) * 1000000;
  for (uint32_t i = 0; i < head.producers; i++) {
    set_epoch(&producers[i], producers[i].shape.first_epoch);
    producers[i].begun_ns = now_ns();
    send_request(&producers[i], producers[i].begun_ns);
  }
  struct epoll_event events[256];
  for (int64_t now = now_ns(); now < end_ns || latency_count == 0; now = now_ns()) {
    int count = epoll_wait(epoll, events, 256, 1);
    for (int i = 0; i < count; i++) readable(events[i].data.ptr);
    now = now_ns();
    for (uint32_t i = 0; i < head.producers; i++) {
      Producer *p = &producers[i];
      if (p->again_ns != 0 && p->again_ns <= now) send_request(p, now);
      if (p->again_ns == 0 && now - p->sent_ns > TIMEOUT_NS) {
        fprintf(stderr, "no response in ten seconds\n");
        return 3;
      }
    }
  }
  qsort(latencies, (size_t)latency_count, sizeof *latencies, smaller);
  printf("{\"transactions\":%llu,\"seconds\":%.6f,\"allTransactions\":%llu,\"retries\":%llu,"
         "\"p50\":%u,\"p99\":%u,\"p999\":%u,\"max\":%u}\n",
         (unsigned long long)latency_count, (double)(end_ns - warm_until_ns) / 1e9, (unsigned long long)all_transactions,
         (unsigned long long)retries, quantile(0.5), quantile(0.99), quantile(0.999), quantile(1));
  return 0;
}

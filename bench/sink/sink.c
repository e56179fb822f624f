/*
 * A stub broker that stores nothing, which shows the limit of sockets and system calls on this machine. It reads frames
 * into one buffer per thread, and parses only their size, correlation ID and client ID. The number in the client ID
 * selects a prebuilt response.
 *
 *   sink RESPONSES port threads [DIRECTORY keep|reuse]
 *
 * RESPONSES: repeated (u32 number, u32 length, frame), in native byte order. Prints "listening" when it is ready.
 * Connections are assigned to the threads round-robin.
 *
 * With a DIRECTORY, it shows the limit for a server that stores the data. Each thread writes all input to its own files
 * before responding, without validation or ordering. With `reuse`, a file is truncated at 32 MB, just as retention
 * frees the pages of a broker's segments. Large (fetch) responses are sent with `sendfile` from a file with many copies
 * of them, because a real broker's data does not fit in the CPU cache.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define MAX_RESPONSES 4096
#define MAX_THREADS 64
#define MAX_WAITING 8192
#define MAX_GATHERED 64
#define LANDING_BYTES (256 << 10)
#define HEAD_BYTES 64
#define FILE_BYTES (1l << 30)
#define REUSED_BYTES (32l << 20)
#define LARGE_RESPONSE_BYTES (64 << 10)
#define COPIED_BYTES (144l << 20)
/* The fixed part of a request header: size, API key, version, correlation ID and client ID length. */
#define FIXED_BYTES 14

typedef struct {
  char *bytes;
  uint32_t length;
  uint32_t copies; /* number of copies in the file, or 0 to send from memory */
  int copied_in;
} Response;

typedef struct {
  int fd;
  char head[HEAD_BYTES]; /* first bytes of the incoming frame */
  uint32_t head_length;
  int64_t left;          /* remaining bytes of that frame, or -1 if its size is not known yet */
  int first, waiting;    /* head and length of the ring of unsent responses */
  uint32_t offset;       /* bytes of the first response already sent */
  uint32_t copy;         /* count of sent responses, which selects the next copy */
  uint32_t number[MAX_WAITING];
  char correlation[MAX_WAITING][4];
} Connection;

static Response table[MAX_RESPONSES];
static int epolls[MAX_THREADS];
static const char *stored_in;
static int reuses;
static int files_made;
static __thread int file = -1;
static __thread int64_t file_length;

static void die(const char *what) {
  perror(what);
  exit(2);
}

static void write_all(int to, const char *bytes, size_t length) {
  while (length > 0) {
    ssize_t written = write(to, bytes, length);
    if (written <= 0) die("write");
    bytes += written;
    length -= (size_t)written;
  }
}

static void copy_to_file(Response *response, uint32_t number) {
  char path[4096];
  snprintf(path, sizeof(path), "%s/response-%u", stored_in, number);
  response->copied_in = open(path, O_CREAT | O_EXCL | O_RDWR, 0644);
  if (response->copied_in < 0) die(path);
  for (int64_t copied = 0; copied < COPIED_BYTES; copied += response->length, response->copies++)
    write_all(response->copied_in, response->bytes, response->length);
}

static void read_responses(const char *path) {
  FILE *file = fopen(path, "rb");
  if (!file) die(path);
  uint32_t head[2];
  while (fread(head, 4, 2, file) == 2) {
    if (head[0] >= MAX_RESPONSES) die("response number");
    Response *response = &table[head[0]];
    response->length = head[1];
    response->bytes = malloc(head[1]);
    if (!response->bytes || fread(response->bytes, 1, head[1], file) != head[1]) die("responses");
    if (stored_in && response->length >= LARGE_RESPONSE_BYTES) copy_to_file(response, head[0]);
  }
  fclose(file);
}

static void gone(Connection *c) {
  close(c->fd);
  free(c);
}

/* Sends the first pending response from its file: the size and the request's correlation ID, then the rest. */
static ssize_t send_copy(Connection *c, const Response *response) {
  if (c->offset >= 8) {
    off_t at = (off_t)(c->copy % response->copies) * response->length + c->offset;
    return sendfile(c->fd, response->copied_in, &at, response->length - c->offset);
  }
  char head[8];
  memcpy(head, response->bytes, 4);
  memcpy(head + 4, c->correlation[c->first], 4);
  return send(c->fd, head + c->offset, 8 - c->offset, MSG_MORE);
}

/* Sends the pending responses together, each as its size, the request's correlation ID and the rest. */
static ssize_t send_gathered(Connection *c) {
  struct iovec gathered[MAX_GATHERED];
  int count = 0;
  uint32_t skip = c->offset;
  for (int i = 0; i < c->waiting && count + 3 <= MAX_GATHERED; i++) {
    int at = (c->first + i) % MAX_WAITING;
    Response *response = &table[c->number[at]];
    char *parts[3] = {response->bytes, c->correlation[at], response->bytes + 8};
    uint32_t lengths[3] = {4, 4, response->length - 8};
    for (int p = 0; p < 3; p++) {
      uint32_t skipped = skip < lengths[p] ? skip : lengths[p];
      skip -= skipped;
      if (skipped == lengths[p]) continue;
      gathered[count].iov_base = parts[p] + skipped;
      gathered[count++].iov_len = lengths[p] - skipped;
    }
  }
  return writev(c->fd, gathered, count);
}

static int send_waiting(Connection *c) {
  while (c->waiting > 0) {
    const Response *first = &table[c->number[c->first]];
    ssize_t sent = first->copies > 0 ? send_copy(c, first) : send_gathered(c);
    if (sent < 0) return errno == EAGAIN || errno == EINTR ? 0 : -1;
    uint64_t done = c->offset + (uint64_t)sent;
    while (c->waiting > 0 && done >= table[c->number[c->first]].length) {
      done -= table[c->number[c->first]].length;
      c->first = (c->first + 1) % MAX_WAITING;
      c->waiting--;
      c->copy++;
    }
    c->offset = (uint32_t)done;
  }
  return 0;
}

static int frame_came(Connection *c) {
  uint16_t id_length;
  memcpy(&id_length, c->head + 12, 2);
  id_length = ntohs(id_length);
  char id[16] = {0};
  if (c->head_length < FIXED_BYTES + (uint32_t)id_length || id_length >= sizeof(id) || c->waiting == MAX_WAITING) return -1;
  memcpy(id, c->head + FIXED_BYTES, id_length);
  int number = atoi(id);
  if (number < 0) return 0; /* acks=0: no response */
  if (number >= MAX_RESPONSES || !table[number].bytes) return -1;
  int at = (c->first + c->waiting++) % MAX_WAITING;
  c->number[at] = (uint32_t)number;
  memcpy(c->correlation[at], c->head + 8, 4);
  return 0;
}

static int landed(Connection *c, const char *bytes, ssize_t length) {
  while (length > 0) {
    if (c->left < 0) {
      while (c->head_length < 4 && length > 0) {
        c->head[c->head_length++] = *bytes++;
        length--;
      }
      if (c->head_length < 4) return 0;
      uint32_t size;
      memcpy(&size, c->head, 4);
      c->left = ntohl(size);
    }
    ssize_t take = length < c->left ? length : (ssize_t)c->left;
    uint32_t room = HEAD_BYTES - c->head_length;
    uint32_t kept = take < room ? (uint32_t)take : room;
    memcpy(c->head + c->head_length, bytes, kept);
    c->head_length += kept;
    bytes += take;
    length -= take;
    c->left -= take;
    if (c->left > 0) return 0;
    if (frame_came(c) != 0) return -1;
    c->head_length = 0;
    c->left = -1;
  }
  return 0;
}

static void store(const char *bytes, ssize_t length) {
  if (reuses && file_length >= REUSED_BYTES) {
    if (ftruncate(file, 0) != 0 || lseek(file, 0, SEEK_SET) != 0) die("ftruncate");
    file_length = 0;
  }
  if (file < 0 || file_length >= FILE_BYTES) {
    char path[4096];
    snprintf(path, sizeof(path), "%s/%d", stored_in, __sync_fetch_and_add(&files_made, 1));
    if (file >= 0) close(file);
    file = open(path, O_CREAT | O_EXCL | O_WRONLY, 0644);
    if (file < 0) die(path);
    file_length = 0;
  }
  file_length += length;
  write_all(file, bytes, (size_t)length);
}

static int readable(Connection *c, char *landing) {
  for (;;) {
    ssize_t length = recv(c->fd, landing, LANDING_BYTES, 0);
    if (length == 0) return -1;
    if (length < 0) return errno == EAGAIN || errno == EINTR ? 0 : -1;
    if (stored_in) store(landing, length);
    if (landed(c, landing, length) != 0) return -1;
    if (length < LANDING_BYTES) return 0;
    if (send_waiting(c) != 0) return -1;
  }
}

static void *serve(void *argument) {
  int epoll = *(int *)argument;
  char *landing = aligned_alloc(4096, LANDING_BYTES);
  struct epoll_event events[256];
  for (;;) {
    int count = epoll_wait(epoll, events, 256, -1);
    for (int i = 0; i < count; i++) {
      Connection *c = events[i].data.ptr;
      int bad = events[i].events & EPOLLIN ? readable(c, landing) : 0;
      if (bad || send_waiting(c) != 0) gone(c);
    }
  }
  return NULL;
}

int main(int argc, char **argv) {
  if (argc != 4 && argc != 6) {
    fprintf(stderr, "usage: sink ANSWERS port threads [DIRECTORY keep|reuse]\n");
    return 2;
  }
  /* A client that disconnects with responses in flight must not kill the sink. */
  signal(SIGPIPE, SIG_IGN);
  stored_in = argv[4];
  reuses = stored_in && strcmp(argv[5], "reuse") == 0;
  read_responses(argv[1]);
  int threads = atoi(argv[3]);
  if (threads < 1 || threads > MAX_THREADS) return 2;
  int listener = socket(AF_INET, SOCK_STREAM, 0), one = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(argv[2]))};
  inet_pton(AF_INET, "127.0.0.1", &address.sin_addr);
  if (bind(listener, (struct sockaddr *)&address, sizeof(address)) != 0 || listen(listener, 512) != 0) die("listen");
  for (int i = 0; i < threads; i++) {
    pthread_t thread;
    epolls[i] = epoll_create1(0);
    if (pthread_create(&thread, NULL, serve, &epolls[i]) != 0) die("thread");
  }
  printf("listening\n");
  fflush(stdout);
  for (int turn = 0;; turn++) {
    int fd = accept(listener, NULL, NULL);
    if (fd < 0) continue;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    fcntl(fd, F_SETFL, O_NONBLOCK);
    Connection *c = calloc(1, sizeof(Connection));
    c->fd = fd;
    c->left = -1;
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = c};
    epoll_ctl(epolls[turn % threads], EPOLL_CTL_ADD, fd, &event);
  }
}

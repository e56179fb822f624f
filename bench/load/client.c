/*
 * The load client. It sends prebuilt frames and counts the responses, so that it takes as little CPU time as possible
 * from the broker. All it knows of the protocol is the four-byte size prefix and the position of an error code.
 *
 *   client FRAMES host ports connections threads in-flight warm-up-ms duration-ms max-bytes error-at responses
 *          gather rate
 *
 * FRAMES: a u32 count, that many (u32 length, frame), then repeated (u32 connection, u32 frame), in native byte order.
 * Each connection cycles through its frames.
 * ports: a comma-separated list, assigned to the connections round-robin.
 * error-at: the offset of a two-byte error code from the start of the frame, or 0 to skip the check.
 * responses: 0 if none are expected (acks=0).
 * gather: the maximum number of frames per system call.
 * rate: requests per second per connection, or 0 for no limit.
 *
 * Without a rate, the client counts the requests that are acknowledged (or, without responses, accepted by the kernel)
 * between the end of the warm-up and the end of the run. If there are none, it waits up to a minute for the first,
 * because a freshly started broker may take longer than a short run. Latency starts when a request gets an in-flight
 * slot, so small socket buffers on the broker cannot hide waiting time.
 *
 * With a rate, the connections are staggered. Latency starts at a request's scheduled time, even if it had to wait for
 * an in-flight slot or for the socket. All requests scheduled between the end of the warm-up and the end of the run
 * count, and the client waits for their responses.
 *
 * The result is one line of JSON. All times are monotonic.
 */
#define _GNU_SOURCE
#include "common.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <unistd.h>

#define MAX_CONNECTIONS 8192
#define MAX_IN_FLIGHT 4096
#define MAX_GATHERED 64
#define LANDING_BYTES (1 << 20)
#define SENDS_AT_ONCE 16 /* consecutive system calls per connection when there are no responses */
#define SEND_BUFFER_BYTES (128 << 10) /* as in the Java producer; stops acks=0 from queuing seconds of requests */
#define GRACE_NS 60000000000LL /* how long to wait for the last responses (at a fixed rate) or the first one */
#define SLOTS 4096 /* latency histogram buckets: 64 per power of two, in microseconds */

typedef struct {
  char *bytes;
  uint32_t length;
} Frame;

typedef struct {
  int fd, index;
  Frame **frames;
  int frame_count, frame_capacity;
  int next;            /* frame to send next */
  uint32_t offset;     /* bytes of that frame already sent */
  int in_flight;
  int ring_head;       /* oldest request without a response */
  int64_t due, begun;  /* at a fixed rate: requests due so far, and how many of them were started */
  int64_t sent_at[MAX_IN_FLIGHT];
  uint32_t sent_bytes[MAX_IN_FLIGHT];
  char head[64];       /* first bytes of the incoming response */
  uint32_t head_length;
  /* The remaining bytes of the incoming response, or -1 if its size is not known yet. */
  int64_t response_left;
  int writable;
} Connection;

typedef struct {
  pthread_t thread;
  int index;
  uint64_t requests, bytes_sent, bytes_received, errors, all_requests, all_bytes_sent, all_bytes_received;
  int64_t first_ns, last_ns;
  uint64_t histogram[SLOTS];
  int64_t max_us, turn, missing;
  int is_draining; /* the round is over, so no new requests are sent */
  int all_due; /* at a fixed rate: no more requests are due before the end */
} Worker;

static Connection connections[MAX_CONNECTIONS];
static int connection_count, thread_count, max_in_flight, error_at, responses, gather;
static int64_t start_ns, warm_until_ns, end_ns, max_bytes, warm_up_ns, duration_ns;
static double interval_ns; /* time between a connection's requests, or 0 for no limit */
static pthread_barrier_t all_open;
static struct sockaddr_in addresses[MAX_PORTS];
static int port_count;
static volatile int stop, has_max_bytes;
static volatile int anything_counted;
static volatile int64_t bytes_of_all;

static int slot_of(int64_t us) {
  if (us < 64) return us < 0 ? 0 : (int)us;
  int power = 63 - __builtin_clzll((uint64_t)us);
  int slot = (power - 5) * 64 + (int)((us >> (power - 6)) & 63);
  return slot < SLOTS ? slot : SLOTS - 1;
}

static double slot_us(int slot) {
  if (slot < 64) return slot;
  int power = slot / 64 + 5;
  return (double)(((int64_t)64 + slot % 64) << (power - 6));
}

/* Returns a request's scheduled time. The connections are staggered evenly. */
static int64_t due_ns(const Connection *c, int64_t request) {
  return start_ns + (int64_t)(((double)request + (double)c->index / connection_count) * interval_ns);
}

static void read_frames(const char *path) {
  FILE *file = fopen(path, "rb");
  if (!file) die(path);
  uint32_t count, pair[2];
  if (fread(&count, 4, 1, file) != 1) die("frames");
  Frame *all = calloc((size_t)count + 1, sizeof(Frame));
  for (uint32_t i = 0; i < count; i++) {
    if (fread(&all[i].length, 4, 1, file) != 1) die("frames");
    all[i].bytes = malloc(all[i].length);
    if (!all[i].bytes || fread(all[i].bytes, 1, all[i].length, file) != all[i].length) die("frames");
  }
  while (fread(pair, 4, 2, file) == 2) {
    if (pair[0] >= (uint32_t)connection_count || pair[1] >= count) continue;
    Connection *c = &connections[pair[0]];
    if (c->frame_count == c->frame_capacity) {
      c->frame_capacity = c->frame_capacity ? c->frame_capacity * 2 : 16;
      c->frames = realloc(c->frames, sizeof(Frame *) * c->frame_capacity);
    }
    c->frames[c->frame_count++] = &all[pair[1]];
  }
  fclose(file);
}

static void counted(Worker *w, uint32_t request_bytes, uint32_t response_bytes, int64_t sent_at, int64_t now) {
  w->all_requests++;
  w->all_bytes_sent += request_bytes;
  w->all_bytes_received += response_bytes;
  int64_t judged_at = interval_ns > 0 ? sent_at : now;
  if (interval_ns > 0) w->missing--;
  if (judged_at < warm_until_ns || w->is_draining) return;
  if (judged_at > end_ns && (interval_ns > 0 || anything_counted)) return;
  anything_counted = 1;
  if (w->first_ns == 0) w->first_ns = now;
  w->last_ns = now;
  w->requests++;
  w->bytes_sent += request_bytes;
  w->bytes_received += response_bytes;
  int64_t us = (now - sent_at) / 1000;
  if (us > w->max_us) w->max_us = us;
  w->histogram[slot_of(us)]++;
}

static void gone(Connection *c, Worker *w) {
  w->errors++;
  close(c->fd);
  c->fd = -1;
  stop = 1;
}

static void send_more(Connection *c, Worker *w, int64_t now) {
  int left = responses || interval_ns > 0 ? INT_MAX : SENDS_AT_ONCE;
  while (c->writable && !stop && left-- > 0) {
    struct iovec gathered[MAX_GATHERED];
    int count = 0, next = c->next, room = responses ? max_in_flight - c->in_flight : MAX_GATHERED;
    uint32_t offset = c->offset;
    size_t total = 0;
    /* A partially sent frame already has its in-flight slot. */
    if (offset > 0 && responses) room++;
    if (w->is_draining) room = offset > 0;
    int64_t owed = c->due - c->begun + (offset > 0);
    if (interval_ns > 0 && room > owed) room = (int)owed;
    while (count < gather && count < room && total < (1 << 20)) {
      Frame *f = c->frames[next];
      gathered[count].iov_base = f->bytes + offset;
      gathered[count++].iov_len = f->length - offset;
      total += f->length - offset;
      offset = 0;
      next = next + 1 == c->frame_count ? 0 : next + 1;
    }
    if (count == 0) return;
    ssize_t sent = writev(c->fd, gathered, count);
    if (sent < 0) {
      if (errno == EAGAIN) c->writable = 0;
      else if (errno != EINTR) return gone(c, w);
      continue;
    }
    if ((size_t)sent < total) c->writable = 0;
    while (sent > 0) {
      Frame *f = c->frames[c->next];
      uint32_t left = f->length - c->offset;
      if (c->offset == 0) {
        int at = (c->ring_head + (responses ? c->in_flight++ : 0)) % MAX_IN_FLIGHT;
        if (interval_ns > 0) c->sent_at[at] = due_ns(c, c->begun);
        else if (!responses) c->sent_at[at] = now;
        else if (c->begun < max_in_flight) c->sent_at[at] = start_ns; /* `on_response` sets the later ones */
        c->sent_bytes[at] = f->length;
        c->begun++;
      }
      if ((size_t)sent < left) {
        c->offset += (uint32_t)sent;
        break;
      }
      sent -= left;
      c->offset = 0;
      c->next = c->next + 1 == c->frame_count ? 0 : c->next + 1;
      if (!responses) counted(w, f->length, 0, c->sent_at[c->ring_head], now);
    }
  }
}

static void on_response(Connection *c, Worker *w, uint32_t size, int64_t now) {
  if (c->in_flight == 0) return gone(c, w);
  int at = c->ring_head;
  if (error_at > 0 && (c->head_length < (uint32_t)error_at + 2 || c->head[error_at] || c->head[error_at + 1])) w->errors++;
  c->ring_head = (at + 1) % MAX_IN_FLIGHT;
  c->in_flight--;
  counted(w, c->sent_bytes[at], size, c->sent_at[at], now);
  /* The next request in this slot is timed from now, even if the socket has no room for it yet. */
  if (interval_ns == 0) c->sent_at[(at + max_in_flight) % MAX_IN_FLIGHT] = now;
}

static void landed(Connection *c, Worker *w, const char *bytes, ssize_t length, int64_t now) {
  while (length > 0) {
    if (c->response_left < 0) {
      while (c->head_length < 4 && length > 0) {
        c->head[c->head_length++] = *bytes++;
        length--;
      }
      if (c->head_length < 4) return;
      c->response_left = be32(c->head);
    }
    ssize_t take = length < c->response_left ? length : (ssize_t)c->response_left;
    uint32_t room = sizeof(c->head) - c->head_length;
    uint32_t kept = take < room ? (uint32_t)take : room;
    memcpy(c->head + c->head_length, bytes, kept);
    c->head_length += kept;
    bytes += take;
    length -= take;
    c->response_left -= take;
    if (c->response_left > 0) return;
    on_response(c, w, be32(c->head) + 4, now);
    c->head_length = 0;
    c->response_left = -1;
  }
}

static void open_connection(Connection *c, int epoll) {
  c->fd = connect_to(&addresses[c->index % port_count]);
  int buffer = SEND_BUFFER_BYTES;
  if (!responses) setsockopt(c->fd, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof(buffer));
  fcntl(c->fd, F_SETFL, O_NONBLOCK);
  c->response_left = -1;
  c->writable = 1;
  struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = c};
  if (epoll_ctl(epoll, EPOLL_CTL_ADD, c->fd, &event) != 0) die("epoll_ctl");
}

static void arm(int timer, int64_t at_ns) {
  struct itimerspec when = {.it_value = {.tv_sec = at_ns / 1000000000, .tv_nsec = at_ns % 1000000000}};
  timerfd_settime(timer, TFD_TIMER_ABSTIME, &when, NULL);
}

/* Sends the due requests of this thread's connections in order, and sets the timer for the next one. */
static void send_due(Worker *w, int timer) {
  int64_t mine = (connection_count - w->index + thread_count - 1) / thread_count;
  for (;; w->turn++) {
    Connection *c = &connections[w->index + (w->turn % mine) * thread_count];
    int64_t due = due_ns(c, w->turn / mine), now = now_ns();
    if (due > end_ns) w->all_due = 1;
    if (due > end_ns || stop) return;
    if (due > now) return arm(timer, due);
    c->due++;
    w->missing++;
    if (c->fd >= 0) send_more(c, w, now);
  }
}

static int is_over(const Worker *w, int64_t now) {
  if (interval_ns == 0) return (now >= end_ns && anything_counted) || now >= end_ns + GRACE_NS;
  return (w->all_due && w->missing == 0) || now > end_ns + GRACE_NS;
}

/*
 * Without responses, only socket buffer space paces the sends. Sends on each connection in turn, and returns whether
 * there is more space.
 */
static int send_without_acks(Worker *w) {
  int more = 0;
  for (int i = w->index; i < connection_count; i += thread_count) {
    Connection *c = &connections[i];
    if (c->fd >= 0 && c->writable) send_more(c, w, now_ns());
    more |= c->fd >= 0 && c->writable;
  }
  return more;
}

static void open_all(Worker *w, int epoll) {
  for (int i = w->index; i < connection_count; i += thread_count) open_connection(&connections[i], epoll);
  if (pthread_barrier_wait(&all_open) == PTHREAD_BARRIER_SERIAL_THREAD) {
    start_ns = now_ns();
    warm_until_ns = start_ns + warm_up_ns;
    end_ns = warm_until_ns + duration_ns;
  }
  pthread_barrier_wait(&all_open);
}

static int has_requests_in_flight(const Worker *w) {
  for (int i = w->index; i < connection_count; i += thread_count)
    if (connections[i].in_flight > 0) return 1;
  return 0;
}

static void *run(void *argument) {
  Worker *w = argument;
  int epoll = epoll_create1(0), timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
  char *landing = aligned_alloc(4096, LANDING_BYTES);
  struct epoll_event tick = {.events = EPOLLIN | EPOLLET, .data.ptr = NULL};
  if (epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &tick) != 0) die("epoll_ctl");
  open_all(w, epoll);
  struct epoll_event events[256];
  uint64_t told = 0;
  while (!stop) {
    int more = 0;
    if (interval_ns > 0) send_due(w, timer);
    else if (!responses) more = send_without_acks(w);
    /* At a fixed rate, handle fewer events at a time, because they delay the requests that fall due. */
    int count = epoll_wait(epoll, events, interval_ns > 0 ? 32 : 256, more ? 0 : 20);
    int64_t now = now_ns();
    if (is_over(w, now) || has_max_bytes) {
      /* Drain the in-flight requests, so that the totals match what the broker has stored. */
      if (interval_ns > 0 || !has_requests_in_flight(w) || now >= end_ns + GRACE_NS) break;
      w->is_draining = 1;
    }
    for (int i = 0; i < count; i++) {
      Connection *c = events[i].data.ptr;
      if (!c || c->fd < 0) continue;
      if (events[i].events & EPOLLOUT) c->writable = 1;
      while (events[i].events & EPOLLIN) {
        ssize_t length = recv(c->fd, landing, LANDING_BYTES, 0);
        if (length > 0) landed(c, w, landing, length, now);
        if (length == 0 || (length < 0 && errno != EAGAIN && errno != EINTR)) gone(c, w);
        if (length < LANDING_BYTES || c->fd < 0) break;
        now = now_ns();
      }
      if (c->fd >= 0 && (responses || interval_ns > 0)) send_more(c, w, now);
    }
    uint64_t moved = w->all_bytes_sent + w->all_bytes_received;
    if (now >= warm_until_ns && __atomic_add_fetch(&bytes_of_all, (int64_t)(moved - told), __ATOMIC_RELAXED) >= max_bytes && anything_counted) has_max_bytes = 1;
    told = moved;
  }
  if (w->missing > 0) w->errors += (uint64_t)w->missing;
  return NULL;
}

static double quantile(const uint64_t *histogram, uint64_t total, double q) {
  uint64_t seen = 0;
  for (int i = 0; i < SLOTS; i++) {
    seen += histogram[i];
    if (seen > 0 && (double)seen >= q * (double)total) return slot_us(i);
  }
  return 0;
}

int main(int argc, char **argv) {
  if (argc != 14) {
    fprintf(stderr, "usage: client FRAMES host ports connections threads in-flight warm-up-ms duration-ms max-bytes error-at responses gather rate\n");
    return 2;
  }
  connection_count = atoi(argv[4]);
  thread_count = atoi(argv[5]);
  max_in_flight = atoi(argv[6]);
  if (connection_count > MAX_CONNECTIONS || max_in_flight > MAX_IN_FLIGHT || thread_count > 64) return 2;
  max_bytes = atoll(argv[9]);
  error_at = atoi(argv[10]);
  responses = atoi(argv[11]);
  gather = atoi(argv[12]);
  double rate = atof(argv[13]);
  interval_ns = rate > 0 ? 1e9 / rate : 0;
  if (gather < 1 || gather > MAX_GATHERED || connection_count < 1 || thread_count < 1 || thread_count > connection_count) return 2;
  port_count = read_addresses(argv[2], argv[3], addresses);
  read_frames(argv[1]);
  for (int i = 0; i < connection_count; i++) {
    connections[i].index = i;
    if (connections[i].frame_count == 0) {
      fprintf(stderr, "no frames for connection %d\n", i);
      return 2;
    }
  }
  warm_up_ns = atoll(argv[7]) * 1000000;
  duration_ns = atoll(argv[8]) * 1000000;
  pthread_barrier_init(&all_open, NULL, (unsigned)thread_count);
  Worker *workers = calloc((size_t)thread_count, sizeof(Worker));
  for (int i = 0; i < thread_count; i++) {
    workers[i].index = i;
    if (pthread_create(&workers[i].thread, NULL, run, &workers[i]) != 0) die("thread");
  }
  Worker sum = {0};
  for (int i = 0; i < thread_count; i++) {
    Worker *w = &workers[i];
    pthread_join(w->thread, NULL);
    sum.requests += w->requests;
    sum.bytes_sent += w->bytes_sent;
    sum.bytes_received += w->bytes_received;
    sum.errors += w->errors;
    sum.all_requests += w->all_requests;
    sum.all_bytes_sent += w->all_bytes_sent;
    sum.all_bytes_received += w->all_bytes_received;
    if (w->first_ns && (sum.first_ns == 0 || w->first_ns < sum.first_ns)) sum.first_ns = w->first_ns;
    if (w->last_ns > sum.last_ns) sum.last_ns = w->last_ns;
    if (w->max_us > sum.max_us) sum.max_us = w->max_us;
    for (int s = 0; s < SLOTS; s++) sum.histogram[s] += w->histogram[s];
  }
  struct rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  double cpu = (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) + (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
  printf("{\"requests\":%llu,\"bytesSent\":%llu,\"bytesReceived\":%llu,\"errors\":%llu,\"seconds\":%.6f,"
         "\"allRequests\":%llu,\"allBytesSent\":%llu,\"allBytesReceived\":%llu,\"allSeconds\":%.6f,\"clientCpuSeconds\":%.3f,"
         "\"latencyUs\":{\"p50\":%.0f,\"p99\":%.0f,\"p999\":%.0f,\"max\":%lld},\"latencyBuckets\":[",
         (unsigned long long)sum.requests, (unsigned long long)sum.bytes_sent, (unsigned long long)sum.bytes_received,
         (unsigned long long)sum.errors, interval_ns > 0 ? (double)duration_ns / 1e9 : (double)(sum.last_ns - (sum.first_ns ? warm_until_ns : 0)) / 1e9,
         (unsigned long long)sum.all_requests, (unsigned long long)sum.all_bytes_sent,
         (unsigned long long)sum.all_bytes_received, (double)(now_ns() - start_ns) / 1e9, cpu,
         quantile(sum.histogram, sum.requests, 0.5), quantile(sum.histogram, sum.requests, 0.99),
         quantile(sum.histogram, sum.requests, 0.999), (long long)sum.max_us);
  const char *separator = "";
  for (int s = 0; s < SLOTS; s++) {
    if (sum.histogram[s] == 0) continue;
    printf("%s[%.0f,%llu]", separator, slot_us(s), (unsigned long long)sum.histogram[s]);
    separator = ",";
  }
  printf("]}\n");
  return sum.errors ? 1 : 0;
}

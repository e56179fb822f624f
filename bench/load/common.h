/* Helpers that the load programs share. */
#ifndef MILLRACE_LOAD_COMMON_H
#define MILLRACE_LOAD_COMMON_H

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#define MAX_PORTS 64

static inline void die(const char *what) {
  perror(what);
  exit(2);
}

static inline int64_t now_ns(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

static inline uint32_t be32(const char *at) {
  uint32_t value;
  memcpy(&value, at, 4);
  return ntohl(value);
}

/* `ports` is a comma-separated list. Returns the number of addresses. */
static inline int read_addresses(const char *host, char *ports, struct sockaddr_in *addresses) {
  int count = 0;
  for (char *port = strtok(ports, ","); port != NULL && count < MAX_PORTS; port = strtok(NULL, ",")) {
    struct sockaddr_in *address = &addresses[count++];
    address->sin_family = AF_INET;
    address->sin_port = htons((uint16_t)atoi(port));
    if (inet_pton(AF_INET, host, &address->sin_addr) != 1) die("address");
  }
  if (count == 0) die("no port");
  return count;
}

static inline int connect_to(const struct sockaddr_in *address) {
  int fd = socket(AF_INET, SOCK_STREAM, 0), one = 1;
  if (fd < 0 || connect(fd, (const struct sockaddr *)address, sizeof *address) != 0) die("connect");
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  return fd;
}

static inline int smaller(const void *a, const void *b) {
  uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
  return x < y ? -1 : x > y;
}

/* The values must be sorted. */
static inline uint32_t quantile_of(const uint32_t *values, int64_t count, double q) {
  return count == 0 ? 0 : values[(int64_t)(q * (double)(count - 1))];
}

#endif

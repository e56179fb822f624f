/* What inflate.c and deflate.c share. Include this file after defining NAPI_VERSION. */
#pragma once
#include <node_api.h>
#include <stdbool.h>
#include <stdint.h>

/* z_stream from zlib.h, unchanged since zlib 1.2. */
typedef struct {
  const uint8_t *next_in;
  unsigned avail_in;
  unsigned long total_in;
  uint8_t *next_out;
  unsigned avail_out;
  unsigned long total_out;
  const char *msg;
  void *state, *zalloc, *zfree, *opaque;
  int data_type;
  unsigned long adler, reserved;
} ZStream;

#define Z_FINISH 4
#define Z_STREAM_END 1
#define Z_OK 0
#define Z_BUF_ERROR (-5)
#define GZIP_WINDOW_BITS (15 + 16)

__attribute__((weak)) extern unsigned ZSTD_isError(size_t code);

enum { GZIP = 1, SNAPPY, LZ4, ZSTD };

static inline bool read_bytes(napi_env env, napi_value value, void **data, size_t *length) {
  napi_typedarray_type type;
  return napi_get_typedarray_info(env, value, &type, length, data, NULL, NULL) == napi_ok && type == napi_uint8_array;
}

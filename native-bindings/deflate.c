/*
 * Compresses with the gzip and zstd libraries that are linked into Node. node:zlib creates a context for each call, which
 * costs more than compressing a small batch, so each thread keeps its contexts here. Node has no LZ4, so that library is
 * the system's.
 */
#define NAPI_VERSION 8
#include <dlfcn.h>
#include <string.h>

#include "addon.h"
#include "codecs.h"

#define Z_DEFLATED 8
#define Z_DEFAULT_MEMORY_LEVEL 8
#define Z_DEFAULT_STRATEGY 0

/* ZSTD_compressionParameters from zstd.h. */
typedef struct {
  unsigned window_log, chain_log, hash_log, search_log, min_match, target_length, strategy;
} ZstdParameters;

/* These weak symbols are null if a library is missing. */
__attribute__((weak)) extern int deflateInit2_(ZStream *, int level, int method, int bits, int memory, int strategy,
                                               const char *version, int size);
__attribute__((weak)) extern int deflateReset(ZStream *);
__attribute__((weak)) extern int deflate(ZStream *, int flush);
__attribute__((weak)) extern int deflateEnd(ZStream *);

__attribute__((weak)) extern void *ZSTD_createCCtx(void);
__attribute__((weak)) extern size_t ZSTD_freeCCtx(void *);
__attribute__((weak)) extern size_t ZSTD_sizeof_CCtx(const void *);
__attribute__((weak)) extern ZstdParameters ZSTD_getCParams(int level, unsigned long long source_bytes, size_t dictionary_bytes);
__attribute__((weak)) extern size_t ZSTD_CCtx_setCParams(void *, ZstdParameters);
__attribute__((weak)) extern size_t ZSTD_compress2(void *, void *into, size_t capacity, const void *from, size_t length);

#define FAILED -1
/* This level selects the fast compressor, as in Apache Kafka. */
#define LZ4_FAST_LEVEL 9
#define LZ4_UNCOMPRESSED_BIT 0x80000000u
/* A large batch at a high level needs hundreds of megabytes, which the thread must not keep. */
#define MAX_KEPT_CONTEXT_BYTES (16 << 20)

typedef struct {
  ZStream gzip;
  bool has_gzip;
  int gzip_level;
  void *zstd;
  void *lz4_library;
  void *lz4_stream;
  void *(*lz4_create)(void);
  int (*lz4_free)(void *stream);
  void (*lz4_reset)(void *stream);
  int (*lz4_fast)(void *stream, const uint8_t *from, uint8_t *into, int length, int capacity, int acceleration);
  int (*lz4_high)(const uint8_t *from, uint8_t *into, int length, int capacity, int level);
} Encoders;

static bool can_gzip(void) { return deflateInit2_ != NULL && deflateReset != NULL && deflate != NULL && deflateEnd != NULL; }

static bool can_zstd(void) {
  return ZSTD_createCCtx != NULL && ZSTD_freeCCtx != NULL && ZSTD_sizeof_CCtx != NULL && ZSTD_getCParams != NULL &&
         ZSTD_CCtx_setCParams != NULL && ZSTD_compress2 != NULL && ZSTD_isError != NULL;
}

static void load_lz4(Encoders *encoders) {
  if ((encoders->lz4_library = dlopen("liblz4.so.1", RTLD_NOW | RTLD_LOCAL)) == NULL) return;
  *(void **)&encoders->lz4_create = dlsym(encoders->lz4_library, "LZ4_createStream");
  *(void **)&encoders->lz4_free = dlsym(encoders->lz4_library, "LZ4_freeStream");
  *(void **)&encoders->lz4_reset = dlsym(encoders->lz4_library, "LZ4_resetStream");
  *(void **)&encoders->lz4_fast = dlsym(encoders->lz4_library, "LZ4_compress_fast_continue");
  *(void **)&encoders->lz4_high = dlsym(encoders->lz4_library, "LZ4_compress_HC");
}

/* One bit for each available codec. */
static int codecs_of(const Encoders *encoders) {
  bool can_lz4 = encoders->lz4_create != NULL && encoders->lz4_free != NULL && encoders->lz4_reset != NULL &&
                 encoders->lz4_fast != NULL && encoders->lz4_high != NULL;
  return can_gzip() << GZIP | can_lz4 << LZ4 | can_zstd() << ZSTD;
}

static bool begin_gzip(Encoders *encoders, int level) {
  ZStream *stream = &encoders->gzip;
  if (encoders->has_gzip && encoders->gzip_level == level) return deflateReset(stream) == Z_OK;
  if (encoders->has_gzip) deflateEnd(stream);
  memset(stream, 0, sizeof *stream);
  encoders->gzip_level = level;
  return encoders->has_gzip = deflateInit2_(stream, level, Z_DEFLATED, GZIP_WINDOW_BITS, Z_DEFAULT_MEMORY_LEVEL,
                                            Z_DEFAULT_STRATEGY, "1.2.11", sizeof *stream) == Z_OK;
}

static int64_t gzip(Encoders *encoders, int level, const uint8_t *from, size_t length, uint8_t *into, size_t capacity) {
  if (!begin_gzip(encoders, level)) return FAILED;
  ZStream *stream = &encoders->gzip;
  stream->next_in = from;
  stream->avail_in = (unsigned)length;
  stream->next_out = into;
  stream->avail_out = (unsigned)capacity;
  return deflate(stream, Z_FINISH) == Z_STREAM_END ? (int64_t)(capacity - stream->avail_out) : FAILED;
}

static int64_t zstd(Encoders *encoders, int level, const uint8_t *from, size_t length, uint8_t *into, size_t capacity) {
  if (encoders->zstd == NULL && (encoders->zstd = ZSTD_createCCtx()) == NULL) return FAILED;
  /* Kafka's clients compress streams of unknown size. zstd's parameters for small inputs compress records less well. */
  if (ZSTD_isError(ZSTD_CCtx_setCParams(encoders->zstd, ZSTD_getCParams(level, 0, 0)))) return FAILED;
  size_t written = ZSTD_compress2(encoders->zstd, into, capacity, from, length);
  if (ZSTD_isError(written) || ZSTD_sizeof_CCtx(encoders->zstd) > MAX_KEPT_CONTEXT_BYTES) {
    ZSTD_freeCCtx(encoders->zstd);
    encoders->zstd = NULL;
  }
  return ZSTD_isError(written) ? FAILED : (int64_t)written;
}

static uint8_t *put_uint32(uint8_t *to, uint32_t value) {
  for (int shift = 0; shift < 32; shift += 8) *to++ = (uint8_t)(value >> shift);
  return to;
}

/*
 * Returns 0 if the block was not compressed. The fast level uses a stream, because LZ4_compress_default has another hash
 * for blocks of up to 64 KB, with which JSON takes up to 5% more space. The reset keeps the blocks independent.
 */
static int lz4_block(Encoders *encoders, int level, const uint8_t *from, int length, uint8_t *into, int capacity) {
  if (level != LZ4_FAST_LEVEL) return encoders->lz4_high(from, into, length, capacity, level);
  encoders->lz4_reset(encoders->lz4_stream);
  return encoders->lz4_fast(encoders->lz4_stream, from, into, length, capacity, 1);
}

/*
 * Writes one frame of independent blocks without checksums. Each block begins without a history, so the fast level takes
 * the smallest block size that holds the input, up to 1 MB. The other levels use 64 KB, like Kafka's Java client.
 */
static int64_t lz4(Encoders *encoders, int level, const uint8_t *from, size_t length, uint8_t *into, size_t capacity) {
  static const uint8_t header_sums[] = {0x82, 0xfb, 0x51};
  int size_class = level != LZ4_FAST_LEVEL || length <= 64 << 10 ? 0 : length <= 256 << 10 ? 1 : 2;
  size_t block_bytes = (size_t)(64 << 10) << 2 * size_class;
  const uint8_t header[] = {0x04, 0x22, 0x4d, 0x18, 0x60, (uint8_t)((4 + size_class) << 4), header_sums[size_class]};
  if (encoders->lz4_stream == NULL && (encoders->lz4_stream = encoders->lz4_create()) == NULL) return FAILED;
  if (capacity < sizeof header + 4) return FAILED;
  memcpy(into, header, sizeof header);
  uint8_t *to = into + sizeof header;
  for (size_t at = 0; at < length; at += block_bytes) {
    int size = length - at < block_bytes ? (int)(length - at) : (int)block_bytes;
    /* The block's length and the end mark take four bytes each. */
    int room = (int)(capacity - (size_t)(to - into)) - 8;
    if (room < size) return FAILED;
    int written = lz4_block(encoders, level, from + at, size, to + 4, room);
    if (written > 0 && written < size) {
      to = put_uint32(to, (uint32_t)written) + written;
    } else {
      to = put_uint32(to, (uint32_t)size | LZ4_UNCOMPRESSED_BIT);
      memcpy(to, from + at, (size_t)size);
      to += size;
    }
  }
  return put_uint32(to, 0) - into;
}

/* deflate(codec, level, bytes, into): returns the number of bytes written, or FAILED. */
static napi_value call_deflate(napi_env env, napi_callback_info info) {
  napi_value given[4];
  size_t count = 4, length, capacity;
  int32_t codec, level;
  void *from, *into, *encoders;
  if (napi_get_cb_info(env, info, &count, given, NULL, &encoders) != napi_ok || count < 4 ||
      napi_get_value_int32(env, given[0], &codec) != napi_ok || napi_get_value_int32(env, given[1], &level) != napi_ok ||
      !read_bytes(env, given[2], &from, &length) || !read_bytes(env, given[3], &into, &capacity) || length > INT32_MAX ||
      capacity > INT32_MAX || codec < GZIP || codec > ZSTD || (codecs_of(encoders) >> codec & 1) == 0)
    return refuse(env, "deflate takes an available codec, a level and two Uint8Arrays");
  return number(env, (codec == GZIP ? gzip : codec == LZ4 ? lz4 : zstd)(encoders, level, from, length, into, capacity));
}

static void free_encoders(napi_env env, void *data, void *hint) {
  Encoders *encoders = data;
  (void)env, (void)hint;
  if (encoders->has_gzip) deflateEnd(&encoders->gzip);
  if (encoders->zstd != NULL) ZSTD_freeCCtx(encoders->zstd);
  if (encoders->lz4_stream != NULL) encoders->lz4_free(encoders->lz4_stream);
  if (encoders->lz4_library != NULL) dlclose(encoders->lz4_library);
  free(encoders);
}

NAPI_MODULE_INIT() {
  Encoders *encoders = calloc(1, sizeof *encoders);
  if (encoders == NULL || napi_set_instance_data(env, encoders, free_encoders, NULL) != napi_ok) return NULL;
  load_lz4(encoders);
  napi_value codecs = number(env, codecs_of(encoders));
  bool is_exported = export_function(env, exports, "deflate", call_deflate, encoders) &&
                     napi_set_named_property(env, exports, "codecs", codecs) == napi_ok;
  return is_exported ? exports : NULL;
}

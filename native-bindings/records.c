/*
 * The two loops that read every produced byte: CRC-32C and record validation. crc32c-plain.ts and
 * engine/log/validation/walk-records.ts are the TypeScript versions, and explain the checks; a test compares them with
 * this file. The input is untrusted, so only the given range is read, after a bounds check against its array.
 *
 * This addon requires a CPU with a CRC-32C instruction.
 */
#define NAPI_VERSION 8
#include <math.h>
#include <node_api.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#if defined(__x86_64__)
#include <cpuid.h>
#include <immintrin.h>
#define WITH_CRC __attribute__((target("sse4.2,crc32")))
#define CRC_BYTE(sum, byte) _mm_crc32_u8(sum, byte)
#define CRC_WORD(sum, word) (uint32_t)_mm_crc32_u64(sum, word)
static bool has_crc(void) {
  unsigned a, b, c, d;
  return __get_cpuid(1, &a, &b, &c, &d) && (c & bit_SSE4_2);
}
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define WITH_CRC __attribute__((target("+crc")))
#define CRC_BYTE(sum, byte) __crc32cb(sum, byte)
#define CRC_WORD(sum, word) __crc32cd(sum, word)
/* Bit 7 is HWCAP_CRC32 in the kernel's headers. */
static bool has_crc(void) { return getauxval(AT_HWCAP) & 1 << 7; }
#else
#error "no instruction for CRC-32C: the plain twin serves"
#endif

/* -- CRC-32C ------------------------------------------------------------------------------------------------------- */

/*
 * The CRC instruction has a latency of three cycles and a throughput of one per cycle, so three ranges are interleaved.
 */
#define LONG_BYTES 4096
#define SHORT_BYTES 256

/* Tables that advance a CRC over LONG_BYTES or SHORT_BYTES of zeros, indexed by each of the CRC's four bytes. */
static uint32_t over_long[4][256], over_short[4][256];

static inline uint64_t word_at(const uint8_t *bytes) {
  uint64_t word;
  memcpy(&word, bytes, 8);
  return word;
}

WITH_CRC static void fill_over(uint32_t table[4][256], size_t bytes) {
  for (int part = 0; part < 4; part++) {
    for (uint32_t value = 0; value < 256; value++) {
      uint32_t sum = value << (8 * part);
      for (size_t left = bytes; left > 0; left -= 8) sum = CRC_WORD(sum, 0);
      table[part][value] = sum;
    }
  }
}

static inline uint32_t over(uint32_t table[4][256], uint32_t sum) {
  return table[0][sum & 0xff] ^ table[1][(sum >> 8) & 0xff] ^ table[2][(sum >> 16) & 0xff] ^ table[3][sum >> 24];
}

WITH_CRC static inline uint32_t three(uint32_t sum, const uint8_t *bytes, size_t stretch, uint32_t table[4][256]) {
  uint32_t second = 0, third = 0;
  for (const uint8_t *end = bytes + stretch; bytes < end; bytes += 8) {
    sum = CRC_WORD(sum, word_at(bytes));
    second = CRC_WORD(second, word_at(bytes + stretch));
    third = CRC_WORD(third, word_at(bytes + 2 * stretch));
  }
  return over(table, over(table, sum) ^ second) ^ third;
}

#if defined(__x86_64__)
/*
 * CPUs with 512-bit carry-less multiplication compute the CRC three times as fast. The input is folded into 256 bytes
 * that have the same CRC ("Fast CRC Computation for Generic Polynomials Using PCLMULQDQ", Intel 2009). Bits are
 * reflected as in CRC-32C, with the highest power first.
 */
#define WITH_FOLDING __attribute__((target("avx512f,vpclmulqdq,sse4.2,crc32")))
#define FOLDED_BYTES 256
#define LEAST_FOLDED_BYTES 1024
#define HALF_FOLDED_BYTES 128

/* The constants that fold a 16-byte lane forward by a fixed distance, one for each 64-bit half. */
typedef struct {
  uint64_t first, second;
} Distance;

static Distance over_all, over_quarter, over_half, over_eighth;
static bool can_fold, can_fold_half;

static uint64_t power_of_x(int exponent) {
  uint32_t power = 0x80000000;
  for (; exponent > 0; exponent--) power = power & 1 ? (power >> 1) ^ 0x82f63b78 : power >> 1;
  return (uint64_t)power << 1;
}

static Distance distance(int bytes) {
  return (Distance){power_of_x(bytes * 8 + 32), power_of_x(bytes * 8 - 32)};
}

/* The XCR0 bits that show that the kernel saves the AVX-512 registers. */
#define ZMM_STATE 0xe6

static bool has_folding(void) {
  unsigned a, b, c, d;
  if (!__get_cpuid(1, &a, &b, &c, &d) || !(c & bit_OSXSAVE)) return false;
  __asm__("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
  if ((a & ZMM_STATE) != ZMM_STATE) return false;
  return __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_AVX512F) && (c & bit_VPCLMULQDQ);
}

/* The XCR0 bits for the AVX registers. */
#define YMM_STATE 0x06

static bool has_half_folding(void) {
  unsigned a, b, c, d;
  if (!__get_cpuid(1, &a, &b, &c, &d) || !(c & bit_OSXSAVE)) return false;
  __asm__("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
  if ((a & YMM_STATE) != YMM_STATE) return false;
  return __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_AVX2) && (c & bit_VPCLMULQDQ);
}

static void prepare_folding(void) {
  over_all = distance(FOLDED_BYTES);
  over_quarter = distance(FOLDED_BYTES / 4);
  can_fold = has_folding();
  over_half = distance(HALF_FOLDED_BYTES);
  over_eighth = distance(HALF_FOLDED_BYTES / 4);
  can_fold_half = has_half_folding();
}

WITH_FOLDING static inline __m512i fold(__m512i folded, __m512i factors, __m512i next) {
  __m512i first = _mm512_clmulepi64_epi128(folded, factors, 0x00);
  return _mm512_ternarylogic_epi64(first, _mm512_clmulepi64_epi128(folded, factors, 0x11), next, 0x96);
}

WITH_FOLDING static inline __m512i factors_of(Distance distance) {
  return _mm512_broadcast_i32x4(_mm_set_epi64x((int64_t)distance.second, (int64_t)distance.first));
}

/* Updates the CRC with `length` bytes, which must be a positive multiple of FOLDED_BYTES. */
WITH_FOLDING static uint32_t sum_folded(uint32_t sum, const uint8_t *bytes, size_t length) {
  const uint8_t *end = bytes + length;
  __m512i a = _mm512_xor_si512(_mm512_loadu_si512(bytes), _mm512_zextsi128_si512(_mm_cvtsi32_si128((int)sum)));
  __m512i b = _mm512_loadu_si512(bytes + 64), c = _mm512_loadu_si512(bytes + 128), d = _mm512_loadu_si512(bytes + 192);
  __m512i factors = factors_of(over_all);
  for (bytes += FOLDED_BYTES; bytes < end; bytes += FOLDED_BYTES) {
    a = fold(a, factors, _mm512_loadu_si512(bytes));
    b = fold(b, factors, _mm512_loadu_si512(bytes + 64));
    c = fold(c, factors, _mm512_loadu_si512(bytes + 128));
    d = fold(d, factors, _mm512_loadu_si512(bytes + 192));
  }
  factors = factors_of(over_quarter);
  uint64_t last[8];
  _mm512_storeu_si512(last, fold(fold(fold(a, factors, b), factors, c), factors, d));
  sum = 0;
  for (int i = 0; i < 8; i++) sum = CRC_WORD(sum, last[i]);
  return sum;
}

/*
 * With only 256-bit carry-less multiplication, folding is no faster than the CRC instruction. However, the two use
 * different execution units, so they run in parallel: the instruction handles the first three ranges of a block, and
 * folding handles the rest.
 */
#define WITH_HALF_FOLDING __attribute__((target("avx2,vpclmulqdq,sse4.2,crc32")))
#define STEP_BYTES 32
#define STEPS (LONG_BYTES / STEP_BYTES)
#define FOLDED_PART_BYTES (STEPS * HALF_FOLDED_BYTES)
#define BLOCK_BYTES (3 * LONG_BYTES + FOLDED_PART_BYTES)

static uint32_t over_folded_part[4][256];

WITH_HALF_FOLDING static inline __m256i fold_half(__m256i folded, __m256i factors, __m256i next) {
  __m256i first = _mm256_clmulepi64_epi128(folded, factors, 0x00);
  return _mm256_xor_si256(_mm256_xor_si256(first, next), _mm256_clmulepi64_epi128(folded, factors, 0x11));
}

WITH_HALF_FOLDING static inline __m256i half_factors_of(Distance distance) {
  return _mm256_broadcastsi128_si256(_mm_set_epi64x((int64_t)distance.second, (int64_t)distance.first));
}

WITH_HALF_FOLDING static inline __m256i half_at(const uint8_t *bytes) {
  return _mm256_loadu_si256((const __m256i *)bytes);
}

/* Updates the CRC with one block of BLOCK_BYTES. */
WITH_HALF_FOLDING static uint32_t sum_block(uint32_t sum, const uint8_t *bytes) {
  const uint8_t *folded = bytes + 3 * LONG_BYTES, *end = bytes + LONG_BYTES;
  uint32_t second = 0, third = 0;
  __m256i a = _mm256_setzero_si256(), b = a, c = a, d = a, factors = half_factors_of(over_half);
  for (; bytes < end; bytes += STEP_BYTES, folded += HALF_FOLDED_BYTES) {
    a = fold_half(a, factors, half_at(folded));
    b = fold_half(b, factors, half_at(folded + 32));
    c = fold_half(c, factors, half_at(folded + 64));
    d = fold_half(d, factors, half_at(folded + 96));
    for (int at = 0; at < STEP_BYTES; at += 8) {
      sum = CRC_WORD(sum, word_at(bytes + at));
      second = CRC_WORD(second, word_at(bytes + at + LONG_BYTES));
      third = CRC_WORD(third, word_at(bytes + at + 2 * LONG_BYTES));
    }
  }
  factors = half_factors_of(over_eighth);
  uint64_t last[4];
  _mm256_storeu_si256((__m256i *)last, fold_half(fold_half(fold_half(a, factors, b), factors, c), factors, d));
  uint32_t rest = 0;
  for (int i = 0; i < 4; i++) rest = CRC_WORD(rest, last[i]);
  sum = over(over_long, over(over_long, sum) ^ second) ^ third;
  return over(over_folded_part, sum) ^ rest;
}
#endif

/* Uses only the CRC instruction. This handles short inputs, the tail after folding, and CPUs that cannot fold. */
WITH_CRC static uint32_t crc32c_by_instruction(uint32_t sum, const uint8_t *bytes, size_t length) {
  sum = ~sum;
  for (; length >= 3 * LONG_BYTES; bytes += 3 * LONG_BYTES, length -= 3 * LONG_BYTES) sum = three(sum, bytes, LONG_BYTES, over_long);
  for (; length >= 3 * SHORT_BYTES; bytes += 3 * SHORT_BYTES, length -= 3 * SHORT_BYTES) sum = three(sum, bytes, SHORT_BYTES, over_short);
  for (; length >= 8; bytes += 8, length -= 8) sum = CRC_WORD(sum, word_at(bytes));
  for (; length > 0; bytes++, length--) sum = CRC_BYTE(sum, *bytes);
  return ~sum;
}

static uint32_t crc32c(uint32_t sum, const uint8_t *bytes, size_t length) {
#if defined(__x86_64__)
  if (can_fold && length >= LEAST_FOLDED_BYTES) {
    size_t folded = length - length % FOLDED_BYTES;
    sum = ~sum_folded(~sum, bytes, folded);
    bytes += folded;
    length -= folded;
  }
  if (can_fold_half && !can_fold) {
    for (; length >= BLOCK_BYTES; bytes += BLOCK_BYTES, length -= BLOCK_BYTES) sum = ~sum_block(~sum, bytes);
  }
#endif
  return crc32c_by_instruction(sum, bytes, length);
}

/* -- Record validation --------------------------------------------------------------------------------------------- */

/* The order must match `recordFaults` in engine/base/record-walk.ts. */
enum { WELL, RECORD_COUNT, RECORD_LENGTH, TIMESTAMP_DELTA, OFFSET_DELTA, KEY_LENGTH, VALUE_LENGTH, BYTES_BEHIND };

#define NULL_LENGTH 1
#define LEAST_RECORD_BYTES 6

typedef struct {
  double min_timestamp_delta, max_timestamp_delta, null_keys;
} Walked;

/*
 * Reads a varint without zigzag decoding. Returns the next position, or NULL if the varint is not terminated before
 * `end`, or is 2^31 or more.
 */
static inline const uint8_t *read_varint(const uint8_t *at, const uint8_t *end, uint32_t *value) {
  if (at >= end) return NULL;
  uint32_t byte = *at++;
  if (byte < 0x80) {
    *value = byte;
    return at;
  }
  if (at < end && *at < 0x80) {
    *value = (byte & 0x7f) | ((uint32_t)*at << 7);
    return at + 1;
  }
  uint32_t sum = byte & 0x7f;
  for (int shift = 7; shift < 35; shift += 7) {
    if (at >= end) return NULL;
    byte = *at++;
    sum |= (byte & 0x7f) << shift;
    if (byte < 0x80) {
      *value = sum;
      return sum > INT32_MAX ? NULL : at;
    }
  }
  return NULL;
}

/* Like read_varint, but reads a varlong into a double, which is exact up to 2^53. */
static const uint8_t *read_varlong(const uint8_t *at, const uint8_t *end, double *value) {
  double sum = 0, scale = 1;
  for (int count = 0; count < 10; count++) {
    if (at >= end) return NULL;
    uint8_t byte = *at++;
    sum += (byte & 0x7f) * scale;
    if (byte < 0x80) {
      *value = sum;
      return at;
    }
    scale *= 0x80;
  }
  return NULL;
}

static inline double signed_of(double zigzag) {
  return fmod(zigzag, 2) == 0 ? zigzag / 2 : -(zigzag + 1) / 2;
}

static const uint8_t *skip_headers(const uint8_t *at, const uint8_t *end) {
  uint32_t count, length;
  at = read_varint(at, end, &count);
  if (at == NULL || (count & 1)) return NULL;
  for (uint32_t left = count >> 1; left > 0; left--) {
    at = read_varint(at, end, &length);
    if (at == NULL || (length & 1) || length >> 1 > (size_t)(end - at)) return NULL;
    at = read_varint(at + (length >> 1), end, &length);
    if (at == NULL) return NULL;
    if (length == NULL_LENGTH) continue;
    if ((length & 1) || length >> 1 > (size_t)(end - at)) return NULL;
    at += length >> 1;
  }
  return at;
}

/* The expected encoding of an offset delta, in one or two bytes. */
typedef struct {
  uint32_t code, mask, bytes;
} Offset;

static inline Offset offset_of(uint32_t index) {
  uint32_t value = 2 * index;
  if (value < 0x80) return (Offset){value, 0xff, 1};
  return (Offset){(value & 0x7f) | 0x80 | value >> 7 << 8, 0xffff, 2};
}

/*
 * The fast path for typical records, which have a two-byte length, a one-byte timestamp delta, a short or null key, and
 * no headers. It takes a third of the steps. Returns the end of the record, or NULL for all other records, valid or
 * not.
 */
static inline const uint8_t *skip_usual(const uint8_t *at, const uint8_t *end, uint32_t index, uint32_t *delta, uint32_t *null_keys) {
  if (index >= 0x2000 || end - at < 8) return NULL;
  uint64_t head = word_at(at);
  if ((head & 0x80008081) != 0x80) return NULL;
  uint32_t length = (head & 0x7f) >> 1 | (head >> 2 & 0x1fc0);
  if (length > (size_t)(end - at - 2)) return NULL;
  const uint8_t *last = at + 1 + length;
  Offset offset = offset_of(index);
  if ((head >> 32 & offset.mask) != offset.code) return NULL;
  uint32_t key = head >> (32 + 8 * offset.bytes) & 0xff;
  if ((key & 0x81) && key != NULL_LENGTH) return NULL;
  at += 5 + offset.bytes + (key >> 1);
  if (last - at < 2) return NULL;
  uint32_t value = at[0];
  if (value < 0x80) at += 1;
  else if (at[1] < 0x80) {
    value = (value & 0x7f) | (uint32_t)at[1] << 7;
    at += 2;
  } else return NULL;
  if ((value & 1) || (size_t)(last - at) != value >> 1 || *last != 0) return NULL;
  *delta = head >> 24 & 0x7f;
  *null_keys += key == NULL_LENGTH;
  return last + 1;
}

static int walk(const uint8_t *start, const uint8_t *end, uint32_t count, Walked *walked) {
  /*
   * The next record's position depends only on this record's length, not on its fields, so the CPU can run several
   * records ahead of the checks.
   */
  const uint8_t *next = start;
  double min_delta = INFINITY, max_delta = -INFINITY;
  uint32_t null_keys = 0, value;
  for (uint32_t index = 0; index < count; index++) {
    if (next >= end) return RECORD_COUNT;
    const uint8_t *at = skip_usual(next, end, index, &value, &null_keys);
    if (at != NULL) {
      next = at;
      double delta = (double)((int32_t)(value >> 1) ^ -(int32_t)(value & 1));
      if (delta < min_delta) min_delta = delta;
      if (delta > max_delta) max_delta = delta;
      continue;
    }
    at = read_varint(next, end, &value);
    if (at == NULL || (value & 1) || value < 2 * LEAST_RECORD_BYTES || value >> 1 > (size_t)(end - at)) return RECORD_LENGTH;
    const uint8_t *record_end = at + (value >> 1);
    next = record_end;
    at++; /* Record attributes are unused. */
    double delta;
    if (*at < 0x80) {
      value = *at++;
      delta = (double)((int32_t)(value >> 1) ^ -(int32_t)(value & 1));
    } else {
      at = read_varlong(at, record_end - 4, &delta);
      if (at == NULL) return TIMESTAMP_DELTA;
      delta = signed_of(delta);
    }
    if (delta < min_delta) min_delta = delta;
    if (delta > max_delta) max_delta = delta;
    at = read_varint(at, record_end - 3, &value);
    if (at == NULL || value != 2 * (uint64_t)index) return OFFSET_DELTA;
    at = read_varint(at, record_end - 2, &value);
    if (at == NULL) return KEY_LENGTH;
    if (value == NULL_LENGTH) null_keys++;
    else if ((value & 1) || value >> 1 > (size_t)(record_end - at)) return KEY_LENGTH;
    else at += value >> 1;
    if (record_end - at < 2) return KEY_LENGTH;
    at = read_varint(at, record_end - 1, &value);
    if (at == NULL) return VALUE_LENGTH;
    if (value != NULL_LENGTH) {
      if ((value & 1) || value >> 1 > (size_t)(record_end - at)) return VALUE_LENGTH;
      at += value >> 1;
    }
    if (at >= record_end) return VALUE_LENGTH;
    at = *at == 0 ? at + 1 : skip_headers(at, record_end);
    if (at != record_end) return RECORD_LENGTH;
  }
  if (next != end) return BYTES_BEHIND;
  walked->min_timestamp_delta = min_delta;
  walked->max_timestamp_delta = max_delta;
  walked->null_keys = null_keys;
  return WELL;
}

/* -- JavaScript exports -------------------------------------------------------------------------------------------- */

#define MOST_ARGUMENTS 4

static napi_value refuse(napi_env env, const char *message) {
  napi_throw_range_error(env, NULL, message);
  return NULL;
}

/* Arguments: a Uint8Array, then numbers. */
static bool read_arguments(napi_env env, napi_callback_info info, size_t wanted, uint8_t **bytes, size_t *length, uint32_t *numbers) {
  napi_value given[MOST_ARGUMENTS];
  size_t count = MOST_ARGUMENTS;
  napi_typedarray_type type;
  void *data;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < wanted) return false;
  if (napi_get_typedarray_info(env, given[0], &type, length, &data, NULL, NULL) != napi_ok || type != napi_uint8_array) return false;
  *bytes = data;
  for (size_t i = 1; i < wanted; i++) {
    double number;
    if (napi_get_value_double(env, given[i], &number) != napi_ok || !(number >= 0 && number <= UINT32_MAX)) return false;
    numbers[i - 1] = (uint32_t)number;
  }
  return true;
}

static napi_value to_uint32(napi_env env, uint32_t number) {
  napi_value value;
  return napi_create_uint32(env, number, &value) == napi_ok ? value : NULL;
}

typedef uint32_t Sum(uint32_t sum, const uint8_t *bytes, size_t length);

static napi_value call_sum(napi_env env, napi_callback_info info, Sum *sum) {
  uint8_t *bytes;
  size_t length;
  uint32_t numbers[MOST_ARGUMENTS];
  if (!read_arguments(env, info, 4, &bytes, &length, numbers)) return refuse(env, "crc32c takes a Uint8Array and three numbers");
  if (numbers[1] > numbers[2] || numbers[2] > length) return refuse(env, "crc32c: positions outside of the array");
  return to_uint32(env, sum(numbers[0], bytes + numbers[1], numbers[2] - numbers[1]));
}

/* crc32c(bytes, initial, start, end) */
static napi_value call_crc32c(napi_env env, napi_callback_info info) {
  return call_sum(env, info, crc32c);
}

/* crc32cByInstruction(bytes, initial, start, end): crc32c without folding, for tests. */
static napi_value call_crc32c_by_instruction(napi_env env, napi_callback_info info) {
  return call_sum(env, info, crc32c_by_instruction);
}

/* walk(bytes, start, end, count): returns a validation error, or fills in `walked` and returns 0. */
static napi_value call_walk(napi_env env, napi_callback_info info) {
  uint8_t *bytes;
  size_t length;
  uint32_t numbers[MOST_ARGUMENTS];
  Walked *walked;
  if (!read_arguments(env, info, 4, &bytes, &length, numbers)) return refuse(env, "walk takes a Uint8Array and three numbers");
  if (numbers[0] > numbers[1] || numbers[1] > length) return refuse(env, "walk: positions outside of the array");
  if (napi_get_instance_data(env, (void **)&walked) != napi_ok) return NULL;
  return to_uint32(env, (uint32_t)walk(bytes + numbers[0], bytes + numbers[1], numbers[2], walked));
}

static bool export_function(napi_env env, napi_value exports, const char *name, napi_callback call) {
  napi_value function;
  return napi_create_function(env, name, NAPI_AUTO_LENGTH, call, NULL, &function) == napi_ok &&
         napi_set_named_property(env, exports, name, function) == napi_ok;
}

/* All threads share the tables. */
static void fill_tables(void) {
  fill_over(over_short, SHORT_BYTES);
  fill_over(over_long, LONG_BYTES);
#if defined(__x86_64__)
  fill_over(over_folded_part, FOLDED_PART_BYTES);
  prepare_folding();
#endif
}

NAPI_MODULE_INIT() {
  napi_value buffer, array;
  void *walked;
  if (!has_crc()) return refuse(env, "this processor has no instruction for CRC-32C");
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, fill_tables);
  /* The reference below keeps the buffer alive until the thread exits. */
  if (napi_create_arraybuffer(env, sizeof(Walked), &walked, &buffer) != napi_ok) return NULL;
  if (napi_create_typedarray(env, napi_float64_array, sizeof(Walked) / sizeof(double), buffer, 0, &array) != napi_ok) return NULL;
  napi_ref keep;
  if (napi_create_reference(env, array, 1, &keep) != napi_ok || napi_set_instance_data(env, walked, NULL, NULL) != napi_ok) return NULL;
  if (napi_set_named_property(env, exports, "walked", array) != napi_ok) return NULL;
  if (!export_function(env, exports, "crc32cByInstruction", call_crc32c_by_instruction)) return NULL;
  if (!export_function(env, exports, "crc32c", call_crc32c) || !export_function(env, exports, "walk", call_walk)) return NULL;
  return exports;
}

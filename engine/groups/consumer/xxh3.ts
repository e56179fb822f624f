/** XXH3 with 64 bits and without a seed: the hash with which brokers notice changed topics (KIP-1101). */

const secret = new DataView(
  Uint8Array.from(
    (
      'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
      'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
      'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
      '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e'
    ).match(/../g)!,
    (byte) => Number.parseInt(byte, 16),
  ).buffer,
);

const prime32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn] as const;
const prime64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
] as const;
const low32 = 0xffffffffn;
const stripeBytes = 64;
const blockBytes = 1024;

const wrap = (value: bigint): bigint => BigInt.asUintN(64, value);
const read64 = (from: DataView, at: number): bigint => from.getBigUint64(at, true);
const read32 = (from: DataView, at: number): bigint => BigInt(from.getUint32(at, true));

function rotate(value: bigint, bits: bigint): bigint {
  return wrap(value << bits) | (value >> (64n - bits));
}

function swapBytes(value: bigint): bigint {
  let swapped = 0n;
  for (let i = 0n; i < 64n; i += 8n) swapped = (swapped << 8n) | ((value >> i) & 0xffn);
  return swapped;
}

/** The halves of the product, folded. */
function foldProduct(a: bigint, b: bigint): bigint {
  const product = a * b;
  return wrap(product) ^ (product >> 64n);
}

function avalanche(value: bigint): bigint {
  const mixed = wrap((value ^ (value >> 37n)) * 0x165667919e3779f9n);
  return mixed ^ (mixed >> 32n);
}

/** The last step of XXH64, which the shortest inputs use. */
function xxh64Avalanche(value: bigint): bigint {
  let mixed = wrap((value ^ (value >> 33n)) * prime64[1]);
  mixed = wrap((mixed ^ (mixed >> 29n)) * prime64[2]);
  return mixed ^ (mixed >> 32n);
}

/** The hash as an unsigned number. */
export function xxh3(bytes: Uint8Array): bigint {
  const input = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length <= 16) return hashTo16(input);
  if (bytes.length <= 240) return hashTo240(input);
  return hashLong(input);
}

function hashTo16(input: DataView): bigint {
  const length = input.byteLength;
  if (length === 0) return xxh64Avalanche(read64(secret, 56) ^ read64(secret, 64));
  if (length <= 3) {
    const [first, middle, last] = [input.getUint8(0), input.getUint8(length >> 1), input.getUint8(length - 1)];
    const combined = BigInt(((first << 16) | (middle << 24) | last | (length << 8)) >>> 0);
    return xxh64Avalanche(combined ^ read32(secret, 0) ^ read32(secret, 4));
  }
  if (length <= 8) {
    const combined = read32(input, length - 4) + (read32(input, 0) << 32n);
    let hash = combined ^ read64(secret, 8) ^ read64(secret, 16);
    hash = wrap((hash ^ rotate(hash, 49n) ^ rotate(hash, 24n)) * 0x9fb21c651e98df25n);
    hash = wrap((hash ^ ((hash >> 35n) + BigInt(length))) * 0x9fb21c651e98df25n);
    return hash ^ (hash >> 28n);
  }
  const low = read64(input, 0) ^ read64(secret, 24) ^ read64(secret, 32);
  const high = read64(input, length - 8) ^ read64(secret, 40) ^ read64(secret, 48);
  return avalanche(wrap(BigInt(length) + swapBytes(low) + high + foldProduct(low, high)));
}

function mix16(input: DataView, at: number, secretAt: number): bigint {
  return foldProduct(
    read64(input, at) ^ read64(secret, secretAt),
    read64(input, at + 8) ^ read64(secret, secretAt + 8),
  );
}

function hashTo240(input: DataView): bigint {
  const length = input.byteLength;
  let sum = BigInt(length) * prime64[0];
  if (length <= 128) {
    for (let i = 0; i <= (length - 1) >> 5; i++) {
      sum += mix16(input, 16 * i, 32 * i) + mix16(input, length - 16 * (i + 1), 32 * i + 16);
    }
    return avalanche(wrap(sum));
  }
  for (let i = 0; i < 8; i++) sum += mix16(input, 16 * i, 16 * i);
  sum = avalanche(wrap(sum));
  for (let i = 8; i < length >> 4; i++) sum += mix16(input, 16 * i, 16 * (i - 8) + 3);
  return avalanche(wrap(sum + mix16(input, length - 16, 119)));
}

function hashLong(input: DataView): bigint {
  const length = input.byteLength;
  const sums = [
    prime32[2],
    prime64[0],
    prime64[1],
    prime64[2],
    prime64[3],
    prime32[1],
    prime64[4],
    prime32[0],
  ] as bigint[];
  const lastStripe = length - stripeBytes;
  for (let at = 0; at < length - 1 - ((length - 1) % stripeBytes); at += stripeBytes) {
    const inBlock = at % blockBytes;
    accumulate(sums, input, at, inBlock / 8);
    if (inBlock === blockBytes - stripeBytes) scramble(sums);
  }
  accumulate(sums, input, lastStripe, 121);
  let result = BigInt(length) * prime64[0];
  for (let i = 0; i < 8; i += 2) {
    result += foldProduct(sums[i]! ^ read64(secret, 11 + 8 * i), sums[i + 1]! ^ read64(secret, 19 + 8 * i));
  }
  return avalanche(wrap(result));
}

function accumulate(sums: bigint[], input: DataView, at: number, secretAt: number): void {
  for (let i = 0; i < 8; i++) {
    const data = read64(input, at + 8 * i);
    const keyed = data ^ read64(secret, secretAt + 8 * i);
    sums[i ^ 1] = wrap(sums[i ^ 1]! + data);
    sums[i] = wrap(sums[i]! + (keyed & low32) * (keyed >> 32n));
  }
}

function scramble(sums: bigint[]): void {
  for (let i = 0; i < 8; i++) {
    const sum = sums[i]!;
    sums[i] = wrap((sum ^ (sum >> 47n) ^ read64(secret, 128 + 8 * i)) * prime32[0]);
  }
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GroupTopic } from '#engine/groups/consumer/group-topics.ts';
import { metadataHash } from '#engine/groups/consumer/metadata-hash.ts';
import { xxh3 } from '#engine/groups/consumer/xxh3.ts';

/** Hashes of 0, 1, 2… bytes, by the library that Apache Kafka uses. */
const known = `0 2d06800538d394c2
  1 4a4139caf4136257
  2 571a2ebb238829bb
  3 505118c313121c0e
  4 3f6889ef166b4ad1
  7 21d5b4b6d43277e2
  8 93f1200f9be82671
  9 5b2fd4d97edcdae
  15 c01ae71cb4542755
  16 2e4359e2a04a5e32
  17 f60c53684bbc489d
  32 664864df0876efc6
  33 aa998d6131d956aa
  64 8e7464ffdf82c775
  65 8e3ac0373892cc0a
  96 dd8813a25295a5d5
  97 ca141081637fc064
  128 5c6ab7b5b2360539
  129 45fabbd183de7649
  144 7ad0ea569cfac87b
  160 46209d72c7d8e02f
  239 a1e83bcb725e5fbd
  240 c0796428068cd12e
  241 859dc8ab6dd85c7c
  256 2998c04a18028d12
  257 b89b13a1cbd6d586
  512 d02220e4b3bface7
  1023 f35d4c7d308f7a40
  1024 7df7f049c0c1ad73
  1025 29adcfcac5492652
  1088 b166cf327feec952
  2048 f8c1eaac9b715dda
  2049 215115dee6e09597
  5000 3be1ff1b0768cfb2`;

test('XXH3 is correct for every length class', () => {
  for (const line of known.split('\n')) {
    const [length, hash] = line.trim().split(' ');
    const bytes = Uint8Array.from({ length: Number(length) }, (_, index) => index * 37 + 11);
    assert.equal(xxh3(bytes).toString(16), hash, `${length} bytes`);
  }
});

const ids: Readonly<Record<string, string>> = { a: 'ena1y_i6T3GJ5ywnzb1pxw', b: 'GJMT9V1cRRa60dsy3GFpiQ' };

function topic(name: string, racks: readonly string[] = []): GroupTopic | null {
  const topicId = ids[name];
  if (topicId === undefined) return null;
  return { topicId, name, partitions: 3, replicaRacks: () => racks };
}

test('topics have the hash that Apache Kafka 4.4.0 recorded for them', () => {
  assert.equal(
    metadataHash(['a'], (name) => topic(name)),
    4492820164095669263n,
  );
  assert.equal(
    metadataHash(['no such topic', 'b', 'a'], (name) => topic(name)),
    3623613324163290470n,
  );
  assert.equal(
    metadataHash(['no such topic'], (name) => topic(name)),
    0n,
  );
});

test('different racks give a different hash', () => {
  const hashes = [[], ['r'], ['r', 'r'], ['r', 's'], ['rs']].map((racks) =>
    metadataHash(['a'], () => topic('a', racks)),
  );
  assert.equal(new Set(hashes).size, hashes.length);
});

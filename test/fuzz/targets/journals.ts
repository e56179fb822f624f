/** Fuzzes the reader of journals. Damage must never yield an entry that was not written, nor hide an earlier one. */
import { isDeepStrictEqual } from 'node:util';
import { ByteRanges } from '#engine/base/byte-ranges.ts';
import { FrameBuilder, FrameChecksum, type JournalEntry } from '#engine/log/journal/frames.ts';
import { decodeJournal } from '#engine/log/journal/journal-file.ts';
import { checksum } from '#native/checksum.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { damage } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget } from '../support/target.ts';

const blockBytes = 4096;
const frameChecksum = new FrameChecksum(checksum, 'millrace-journal-0123456789abcdef');

/** Returns the file and its entries. Each frame takes one block. */
function writeJournal(random: SeededRandom): [Uint8Array, JournalEntry[]] {
  const bytes = new Uint8Array((1 + random.below(5)) * blockBytes);
  const entries: JournalEntry[] = [];
  const builder = new FrameBuilder(new Uint8Array(blockBytes));
  for (let position = 0; position < bytes.length; position += blockBytes) {
    for (let count = random.below(4); count > 0; count--) {
      const path = `t-${random.below(3)}/00000000000000000000.log`;
      const entry = { id: 1, path, positionBytes: entries.length, bytes: new Uint8Array(random.below(1200)).fill(9) };
      builder.add(entry.id, path, entry.positionBytes, ByteRanges.of([entry.bytes]));
      entries.push(entry);
    }
    const place = { journalBytes: bytes.length, position, previousEnd: position, tail: 0 };
    bytes.set(builder.finish(place, frameChecksum), position);
  }
  return [bytes, entries];
}

/** A valid checksum lets the damage reach the decoder of entries, which must not throw. */
function readWithValidChecksum(random: SeededRandom, bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer);
  bytes[4 + random.below(100)] = random.below(256);
  view.setUint32(0, frameChecksum.of(bytes, 0, Math.max(4, Math.min(bytes.length, view.getUint32(4)))));
  return decodeJournal(bytes, frameChecksum).damage === null;
}

function runCase(random: SeededRandom): boolean {
  const [bytes, written] = writeJournal(random);
  if (random.oneIn(3)) return readWithValidChecksum(random, bytes);
  const found = decodeJournal(Uint8Array.from(damage(bytes, random)), frameChecksum);
  for (const [index, entry] of found.entries.entries()) {
    if (!isDeepStrictEqual(entry, written[entry.positionBytes])) throw new FuzzFailure('an entry was never written');
    if (found.damage === null && entry.positionBytes !== index) throw new FuzzFailure('an entry is silently missing');
  }
  return found.damage === null;
}

export const journalsTarget: FuzzTarget = {
  name: 'journals',
  weight: 2,
  casesPerRound: 200,
  begin: () => ({ run: (random) => ({ decoded: runCase(random) }) }),
};

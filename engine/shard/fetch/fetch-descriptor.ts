import { getWide, putWide } from '../../base/words.ts';
import type { FetchReader } from '../../protocol/fetch-reader.ts';

/** The word indexes of a fetch descriptor's arguments, which follow the common fields. */
export const fetchArgument = {
  subscription: 7,
  /** Bits: see `putReader`. */
  reader: 8,
  replicaId: 9,
  /** Takes two words. */
  brokerEpoch: 10,
  rack: 12,
  supportsSendfile: 13,
  /** See `FetchGroup.probe`. */
  isNewRequest: 14,
  readable: 7,
  mustRespond: 8,
  isStarved: 9,
} as const;

export function putReader(words: Int32Array, position: number, reader: FetchReader): void {
  words[position + fetchArgument.reader] =
    (reader.readCommitted ? 1 : 0) |
    (reader.requiresLeader ? 2 : 0) |
    (reader.exposesControlRecords ? 4 : 0) |
    (reader.isMirror ? 8 : 0) |
    (reader.detectsOverwrites ? 16 : 0);
  words[position + fetchArgument.replicaId] = reader.replicaId;
  putWide(words, position + fetchArgument.brokerEpoch, reader.brokerEpoch);
  words[position + fetchArgument.rack] = reader.rack;
}

export function readerIn(words: Int32Array, position: number): FetchReader {
  const bits = words[position + fetchArgument.reader]!;
  return {
    readCommitted: (bits & 1) !== 0,
    requiresLeader: (bits & 2) !== 0,
    exposesControlRecords: (bits & 4) !== 0,
    isMirror: (bits & 8) !== 0,
    detectsOverwrites: (bits & 16) !== 0,
    replicaId: words[position + fetchArgument.replicaId]!,
    brokerEpoch: getWide(words, position + fetchArgument.brokerEpoch),
    rack: words[position + fetchArgument.rack]!,
  };
}

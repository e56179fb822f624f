import { Packr } from 'msgpackr/pack';
import type { ControlCodec } from '#engine/threads/mesh.ts';

/**
 * Encodes control messages between threads with msgpack, as plain maps, so that neither side has to know the other's
 * structures.
 */
export function controlCodec(): ControlCodec {
  const packr = new Packr({ useRecords: false, mapsAsObjects: true, moreTypes: true });
  return {
    encode: (message) => packr.pack(message),
    decode: (bytes) => packr.unpack(bytes) as unknown,
  };
}

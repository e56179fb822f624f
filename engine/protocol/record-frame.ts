import { ProtocolError } from './protocol-error.ts';
import { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** The frame version of metadata records, which has never changed. */
const metadataFrameVersion = 1;

/** Which record a value of `__cluster_metadata` (or of `__remote_log_metadata`) holds, and in which version. */
export interface RecordFrame {
  readonly apiKey: number;
  readonly version: number;
}

/**
 * A record of the metadata log: the schema's api key, the version that its value is written in, and the generated
 * message object. On disk the value is framed by `writeMetadataFrame`.
 */
export interface MetadataRecord extends RecordFrame {
  readonly message: object;
}

/**
 * Reads the frame in front of a metadata record: frame version, api key and version as unsigned varints. The record
 * itself follows. Throws ProtocolError (`unsupported-version` for another frame version).
 */
export function readMetadataFrame(reader: Reader): RecordFrame {
  const frameVersion = reader.uvarint();
  if (frameVersion !== metadataFrameVersion) {
    throw new ProtocolError('unsupported-version', `unknown metadata frame version ${frameVersion}`);
  }
  const apiKey = reader.uvarint();
  const version = reader.uvarint();
  if (apiKey > 0x7fff || version > 0x7fff) {
    throw new ProtocolError(
      'out-of-range',
      `api key ${apiKey} or version ${version} of a metadata record is not an int16`,
    );
  }
  return { apiKey, version };
}

export function writeMetadataFrame(writer: Writer, apiKey: number, version: number): void {
  writer.uvarint(metadataFrameVersion);
  writer.uvarint(apiKey);
  writer.uvarint(version);
}

/**
 * Reads the int16 at the start of a coordinator's record (`__consumer_offsets`, `__transaction_state`,
 * `__share_group_state`). In a key it is the type of the record, in a value the version. Throws ProtocolError
 * (`out-of-range`) if it is negative.
 */
export function readCoordinatorPrefix(reader: Reader): number {
  const prefix = reader.int16();
  if (prefix < 0) throw new ProtocolError('out-of-range', `a coordinator's record has the prefix ${prefix}`);
  return prefix;
}

export function writeCoordinatorPrefix(writer: Writer, prefix: number): void {
  writer.int16(prefix);
}

/** The key or value of a coordinator's record. A caller that decodes many records passes the same readers each time. */
export type CoordinatorField = Uint8Array | Reader;

export function fieldReader(field: CoordinatorField): Reader {
  return field instanceof Reader ? field : new Reader(field);
}

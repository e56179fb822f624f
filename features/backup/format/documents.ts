/**
 * Encodes a backup's metadata objects. A manifest or pin is the line `millrace-backup VERSION SHA-256` followed by
 * JSON. A part is gzipped JSON, named by the SHA-256 of the JSON.
 */
import { hash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { readShape, type Shape, ShapeError } from '#engine/base/json-shapes.ts';
import { keyIdIn } from '#engine/buckets/encrypted-store.ts';
import { CommandError } from '../../common/command-error.ts';

const formatVersion = 1;
/** The limit on one object's JSON. */
export const maxDocumentBytes = 256 * 1024 * 1024;

/** A backup object is missing or corrupt. */
export class DamagedBackup extends CommandError {}

/** An object cannot be read without its key. */
export class EncryptedBackup extends DamagedBackup {}

export function encodeDocument(value: unknown): Uint8Array {
  const json = jsonOf(value);
  return Buffer.from(`millrace-backup ${formatVersion} ${hash('sha256', json)}\n${json}\n`);
}

/** `name` is for errors. Throws DamagedBackup, and CommandError for a later version of the format. */
export function decodeDocument<T>(bytes: Uint8Array, shape: Shape<T>, name: string): T {
  if (keyIdIn(bytes) !== null) throw new EncryptedBackup(`${name} is encrypted, and no key was given`);
  const text = new TextDecoder().decode(bytes);
  const [line, version, checksum] = /^millrace-backup (\d{1,4}) ([0-9a-f]{64})\r?\n/.exec(text) ?? [];
  if (line === undefined) throw new DamagedBackup(`${name} is damaged: its first line is not that of a backup`);
  if (Number(version) !== formatVersion) {
    throw new CommandError(`${name} has format version ${version}; this Millrace reads version ${formatVersion}`);
  }
  return verifyAndParse(text.slice(line.length).trimEnd(), checksum!, shape, name);
}

export function encodePart(value: unknown): { readonly name: string; readonly bytes: () => Uint8Array } {
  const json = jsonOf(value);
  return { name: hash('sha256', json), bytes: () => gzipSync(json, { level: 3 }) };
}

/** Throws DamagedBackup. */
export function decodePart<T>(bytes: Uint8Array, checksum: string, shape: Shape<T>, name: string): T {
  let json: string;
  try {
    json = gunzipSync(bytes, { maxOutputLength: maxDocumentBytes }).toString();
  } catch (error) {
    throw new DamagedBackup(`${name} is damaged: ${(error as Error).message}`);
  }
  return verifyAndParse(json, checksum, shape, name);
}

function jsonOf(value: unknown): string {
  const json = JSON.stringify(value);
  if (Buffer.byteLength(json) < maxDocumentBytes - 1024) return json;
  throw new CommandError(`A list of the backup would have more than ${maxDocumentBytes} bytes; use --topics`);
}

function verifyAndParse<T>(json: string, checksum: string, shape: Shape<T>, name: string): T {
  if (hash('sha256', json) !== checksum) throw new DamagedBackup(`${name} is damaged: its checksum is wrong`);
  try {
    return readShape(shape, JSON.parse(json));
  } catch (error) {
    if (error instanceof ShapeError) throw new DamagedBackup(`${name} is damaged: ${error.path} ${error.message}`);
    if (error instanceof SyntaxError) throw new DamagedBackup(`${name} is damaged: it is not JSON`);
    throw error;
  }
}

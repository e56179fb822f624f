/** `meta.properties`: the node and cluster that a log directory belongs to (KIP-631, directory ids since KIP-858). */
import { eachFlip } from '../base/bit-flips.ts';
import type { DirectoryId, NodeId, TimestampMs, Uuid } from '../base/brands.ts';
import { textHash } from '../base/text-hash.ts';
import { isJournalName } from '../log/journal/journal-file.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { isUuid } from '../protocol/uuid.ts';

export const metaPropertiesFileName = 'meta.properties';

export interface MetaProperties {
  readonly clusterId: Uuid;
  readonly nodeId: NodeId;
  /** Null for a directory that was formatted before directories had ids. */
  readonly directoryId: DirectoryId | null;
  /** The journals that must be replayed before the directory's logs are used; absent if there are none. */
  readonly journals?: readonly string[];
}

export class MetaPropertiesError extends Error {
  override readonly name = 'MetaPropertiesError';
}

/** A file longer than this has been edited by hand, or lists too many journals to search for a flipped bit. */
const maxWrittenBytes = 2048;

/** Every other broker rejects this version, and prints it (docs/decisions/0068). */
const journalVersion = 'this directory has a journal, so first run millrace node replay-journals on it';
/** The versions that can be read, of which the last marks the journals of 0.7.0 to 0.9.0. */
const versions = ['1', journalVersion, 'journal-needs-millrace-0.7.0-or-later'];
const journalsKey = 'millrace.journals';
const journalComment =
  '#Do not edit the next lines: a journal may hold acknowledged records. A clean shutdown removes it.';

const days = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/**
 * Writes version 1 as Apache Kafka does, time stamp included, unless there are journals. The first comment holds a
 * checksum of the IDs.
 */
export function encodeMetaProperties(properties: MetaProperties, nowMs: TimestampMs): Uint8Array {
  const date = new Date(nowMs);
  const two = (value: number): string => String(value).padStart(2, '0');
  const day = `${days[date.getUTCDay()]} ${months[date.getUTCMonth()]} ${two(date.getUTCDate())}`;
  const time = `${two(date.getUTCHours())}:${two(date.getUTCMinutes())}:${two(date.getUTCSeconds())}`;
  const lines = [
    `#checksum ${checksumOf(properties)}`,
    `#${day} ${time} UTC ${date.getUTCFullYear()}`,
    `node.id=${properties.nodeId}`,
  ];
  if (properties.directoryId !== null) lines.push(`directory.id=${properties.directoryId}`);
  const { journals = [] } = properties;
  if (journals.length === 0) lines.push('version=1');
  else lines.push(journalComment, `${journalsKey}=${journals.join(',')}`, `version=${journalVersion}`);
  lines.push(`cluster.id=${properties.clusterId}`, '');
  return utf8(lines.join('\n'));
}

/** Ignores unknown keys. Throws MetaPropertiesError. */
export function decodeMetaProperties(bytes: Uint8Array): MetaProperties {
  const intact = correctBitFlip(bytes);
  if (intact === null) return parse(bytes);
  const { clusterId, directoryId, journals } = intact;
  const version = journals === undefined ? 'version=1' : `version=${journalVersion}, ${journalsKey}=${journals}`;
  const lines = `${version}, cluster.id=${clusterId}, directory.id=${directoryId} and this node's node.id`;
  throw new MetaPropertiesError(
    `a bit is flipped; rewrite it with the lines ${lines}, or remove its #checksum line if you changed an ID on purpose`,
  );
}

/** node.id needs no checksum, because it is compared with the configuration. */
function checksumOf({ clusterId, directoryId }: MetaProperties): number {
  return textHash(`${clusterId} ${directoryId}`);
}

/** Operators edit this file, so a wrong checksum means corruption only if one flipped bit explains it. */
function correctBitFlip(stored: Uint8Array): MetaProperties | null {
  const checksum = /^.checksum (\d+)/s.exec(decodeUtf8(stored, 0, stored.length))?.[1];
  if (checksum === undefined || stored.length > maxWrittenBytes) return null;
  const bytes = Uint8Array.from(stored);
  const verified = (): MetaProperties | null => {
    try {
      const properties = parse(bytes);
      return checksumOf(properties) === Number(checksum) ? properties : null;
    } catch (error) {
      if (error instanceof MetaPropertiesError) return null;
      throw error;
    }
  };
  if (verified() !== null) return null;
  for (const _ of eachFlip(bytes)) {
    const properties = verified();
    if (properties !== null) return properties;
  }
  return null;
}

function parse(bytes: Uint8Array): MetaProperties {
  const entries = new Map<string, string>();
  for (const line of decodeUtf8(bytes, 0, bytes.length).split(/\r\n|\r|\n/)) {
    const text = line.trimStart();
    if (text === '' || text.startsWith('#') || text.startsWith('!')) continue;
    const match = /^((?:\\.|[^\\=:\s])+)\s*[=:\s]\s*(.*)$/.exec(text);
    if (match !== null) entries.set(unescaped(match[1]), unescaped(match[2]).trimEnd());
  }
  const version = entries.get('version');
  if (version === undefined || !versions.includes(version)) {
    throw new MetaPropertiesError(version === undefined ? 'no version' : `version ${version} is not supported`);
  }
  const clusterId = entries.get('cluster.id');
  if (clusterId === undefined || clusterId === '') throw new MetaPropertiesError('no cluster.id');
  const nodeText = entries.get('node.id') ?? '';
  const nodeId = Number(nodeText);
  if (!/^\d+$/.test(nodeText) || nodeId > 0x7fffffff)
    throw new MetaPropertiesError('node.id is missing or not a number');
  const directoryId = entries.get('directory.id') ?? null;
  if (directoryId !== null && !isUuid(directoryId)) throw new MetaPropertiesError('directory.id is not a uuid');
  if (version === '1') return { clusterId, nodeId, directoryId };
  const journals = (entries.get(journalsKey) ?? '').split(',');
  if (!journals.every(isJournalName))
    throw new MetaPropertiesError(`${journalsKey} does not list the names of journals`);
  return { clusterId, nodeId, directoryId, journals };
}

function unescaped(text: string): string {
  return text.replace(/\\(.)/g, '$1');
}

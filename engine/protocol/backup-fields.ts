/** Tagged fields that only Millrace knows, for backups. Both need ClusterAction; other brokers ignore them. */
import { type TaggedFields, taggedData } from './own-fields.ts';

const tag = 0x4d42;
/** A backup that dies keeps commits waiting no longer. */
export const longestCommitHoldMs = 5000;

/** In a ListTransactions request: new commits of transactions wait for so long; 0 lets them go on. */
export function commitHoldField(holdMs: number): TaggedFields {
  return [{ tag, data: Uint8Array.of(holdMs >> 8, holdMs & 0xff) }];
}

export function readCommitHold(fields: TaggedFields): number | undefined {
  const data = taggedData(fields, tag);
  return data?.length === 2 ? Math.min((data[0] << 8) | data[1], longestCommitHoldMs) : undefined;
}

/** In a DescribeUserScramCredentials request: each credential of the answer is to have `scramKeysField`. */
export const wantsScramKeysField: TaggedFields = [{ tag, data: new Uint8Array(0) }];

export function wantsScramKeys(fields: TaggedFields): boolean {
  return taggedData(fields, tag) !== undefined;
}

export interface StoredScramKeys {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

export function scramKeysField({ salt, storedKey, serverKey }: StoredScramKeys): TaggedFields {
  return [salt, storedKey, serverKey].map((data, index) => ({ tag: tag + index, data }));
}

export function readScramKeys(fields: TaggedFields): StoredScramKeys | null {
  const [salt, storedKey, serverKey] = [0, 1, 2].map((index) => taggedData(fields, tag + index));
  return salt && storedKey && serverKey ? { salt, storedKey, serverKey } : null;
}

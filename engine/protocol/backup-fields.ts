/** Tagged fields that only Millrace knows, for backups. Both need ClusterAction; other brokers ignore them. */
import type { UnknownTaggedField } from './types.ts';

type Fields = readonly UnknownTaggedField[];

const tag = 0x4d42;
/** A backup that dies keeps commits waiting no longer. */
export const longestCommitHoldMs = 5000;

function dataIn(fields: Fields): Uint8Array | undefined {
  return fields.find((field) => field.tag === tag)?.data;
}

/** In a ListTransactions request: new commits of transactions wait for so long; 0 lets them go on. */
export function commitHoldField(holdMs: number): Fields {
  return [{ tag, data: Uint8Array.of(holdMs >> 8, holdMs & 0xff) }];
}

export function readCommitHold(fields: Fields): number | undefined {
  const data = dataIn(fields);
  return data?.length === 2 ? Math.min((data[0] << 8) | data[1], longestCommitHoldMs) : undefined;
}

/** In a DescribeUserScramCredentials request: each credential of the answer is to have `scramKeysField`. */
export const wantsScramKeysField: Fields = [{ tag, data: new Uint8Array(0) }];

export function wantsScramKeys(fields: Fields): boolean {
  return dataIn(fields) !== undefined;
}

export interface StoredScramKeys {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

export function scramKeysField({ salt, storedKey, serverKey }: StoredScramKeys): Fields {
  return [salt, storedKey, serverKey].map((data, index) => ({ tag: tag + index, data }));
}

export function readScramKeys(fields: Fields): StoredScramKeys | null {
  const [salt, storedKey, serverKey] = [0, 1, 2].map((index) => fields.find((each) => each.tag === tag + index)?.data);
  return salt && storedKey && serverKey ? { salt, storedKey, serverKey } : null;
}

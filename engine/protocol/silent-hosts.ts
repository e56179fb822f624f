/**
 * The brokers whose hosts do not answer the sender, in a tagged field of BrokerHeartbeat that only Millrace knows. It
 * is sent only to a controller that has registered `silentHostsFeature`.
 */
import type { NodeId, Offset } from '../base/brands.ts';
import { nullWhereBroken } from './null-where-broken.ts';
import { Reader } from './reader.ts';
import type { UnknownTaggedField } from './types.ts';
import { Writer } from './writer.ts';

/** One registration of a broker. */
export interface SilentHost {
  readonly id: NodeId;
  readonly epoch: Offset;
}

/** It is never finalized: it only tells brokers that this controller reads the field. */
export const silentHostsFeature = { name: 'millrace.silent.hosts', minSupportedVersion: 0, maxSupportedVersion: 1 };

/** A node watches no more hosts than this, and a heartbeat names no more. */
export const maxWatchedHosts = 1000;

const tag = 0x4d48;
const hostBytes = 12;

export function silentHostsField(hosts: readonly SilentHost[]): readonly UnknownTaggedField[] {
  if (hosts.length === 0) return [];
  const writer = new Writer();
  for (const { id, epoch } of hosts) {
    writer.int32(id);
    writer.int64Number(epoch);
  }
  return [{ tag, data: writer.toBytes() }];
}

/** Null if the field is broken. */
export function readSilentHosts(fields: readonly UnknownTaggedField[] = []): readonly SilentHost[] | null {
  const data = fields.find((field) => field.tag === tag)?.data;
  if (data === undefined) return [];
  const length = data.length / hostBytes;
  if (!Number.isInteger(length) || length > maxWatchedHosts) return null;
  const reader = new Reader(data);
  return nullWhereBroken(() => Array.from({ length }, () => ({ id: reader.int32(), epoch: reader.int64Number() })));
}

import type { Random } from '../base/random.ts';

const timeBytes = 6;
const timedUuid = /^([0-9a-f]{8})-([0-9a-f]{4})-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Generates a UUID in Java's text format: random (version 4), or with a timestamp prefix (version 7). */
export function memberUuid(random: Random, timeMs?: number): string {
  const bytes = new Uint8Array(16);
  random.fill(bytes);
  bytes[6] = (bytes[6]! & 0x0f) | (timeMs === undefined ? 0x40 : 0x70);
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  if (timeMs !== undefined) {
    for (let at = 0; at < timeBytes; at++) bytes[at] = timeMs / 256 ** (timeBytes - 1 - at);
  }
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/**
 * The time at which a static member's ID was issued. Null if the ID belongs to another instance or, like Apache
 * Kafka's, has no timestamp.
 */
export function issuedAtMs(memberId: string, instanceId: string): number | null {
  const parts = memberId.startsWith(`${instanceId}-`) ? timedUuid.exec(memberId.slice(instanceId.length + 1)) : null;
  return parts === null ? null : Number.parseInt(parts[1]! + parts[2]!, 16);
}

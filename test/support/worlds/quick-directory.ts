import { diskLimits } from '#engine/base/io-limits.ts';
import { SpeedPolicy } from '#engine/io/disk/speed-policy.ts';

const forEver = Number.MAX_SAFE_INTEGER;

/** A policy that always treats the directory as fast, however busy the machine is. */
export function quickDirectory(): SpeedPolicy {
  return new SpeedPolicy({ ...diskLimits.speed, bulkBytes: forEver, slowMs: forEver, stallMs: forEver });
}

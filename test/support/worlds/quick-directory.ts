import { diskLimits } from '../../../engine/base/io-limits.ts';
import { SpeedPolicy } from '../../../engine/io/disk/speed-policy.ts';

const forEver = Number.MAX_SAFE_INTEGER;

/** Of a directory that responds at memory speed after so many operations, and stays so, however busy the machine is. */
export function quickDirectory(promoteAfterOperations = 1): SpeedPolicy {
  return new SpeedPolicy({ ...diskLimits.speed, promoteAfterOperations, slowMs: forEver, stallMs: forEver });
}

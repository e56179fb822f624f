import type { KnownPartition } from '#client/cluster.ts';
import { HttpError } from '../../common/http-error.ts';

/** The offsets of this many partitions still fit in the header or URL that a caller resumes with. */
const maxPartitions = 1000;

/** All partitions of a topic, or the one that a caller names. Throws HttpError. */
export function chosenPartitions(all: readonly KnownPartition[], only: number | undefined): readonly KnownPartition[] {
  const chosen = only === undefined ? all : all.filter(({ partition }) => partition === only);
  if (chosen.length === 0) throw new HttpError(40402, 'Partition not found.');
  if (chosen.length > maxPartitions)
    throw new HttpError(400, `the topic has more than ${maxPartitions} partitions: choose one with partition=N`);
  return chosen;
}

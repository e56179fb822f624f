import { assignPartitions } from '#engine/groups/consumer/assign/assignors.ts';
import type { AssignedPartitions, AssignmentTask } from '#engine/groups/consumer/assign/types.ts';

export interface AssignPartitionsTask {
  readonly assignor: string;
  readonly task: AssignmentTask;
}

/** Background job: decides which members of a large group read which partitions. */
export default function assign({ assignor, task }: AssignPartitionsTask): ReadonlyMap<string, AssignedPartitions> {
  return assignPartitions(assignor, task);
}

// The pool loads this with `require`. Node aborts if the process ends while `require` wraps a default export.
export { assign as 'module.exports' };

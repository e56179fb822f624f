import { appendErrorOf } from '../protocol/append-errors.ts';
import { errorCode } from '../protocol/errors.ts';
import type { BatchedGroup } from './batched-group.ts';
import { decide, dropGroup } from './decisions.ts';
import type { GroupRecord } from './group-records.ts';
import { appendInBatches, batchesOf, offsetTombstones } from './tombstones.ts';
import type { GroupContext } from './types.ts';

/** Writes the tombstones of a group, which is forgotten when they are committed. */
export function writeGroupDeletion(context: GroupContext, served: BatchedGroup): void {
  served.writeDeletion();
  served.ended = () => dropGroup(context, served);
}

/** Deletes a group without members, and all of its offsets. */
export function deleteBatchedGroup(context: GroupContext, served: BatchedGroup, done: (code: number) => void): void {
  const { id, members } = served.group;
  if (members.size > 0) {
    done(errorCode.NON_EMPTY_GROUP);
    return;
  }
  const batches = [...batchesOf(offsetTombstones(id, context.offsets.written(id)))];
  const last = batches.pop() ?? [];
  appendInBatches(context, batches.flat(), {
    committed: () => deleteEmpty(context, served, last, done),
    failed: (code) => done(appendErrorOf(code)),
  });
}

/** Members may have joined since the group's other offsets were deleted. */
function deleteEmpty(
  context: GroupContext,
  served: BatchedGroup,
  offsets: readonly GroupRecord[],
  done: (code: number) => void,
): void {
  decide(context, served, {
    run: () => {
      if (served.group.members.size > 0) {
        done(errorCode.NON_EMPTY_GROUP);
        return null;
      }
      for (const tombstone of offsets) served.write(tombstone);
      writeGroupDeletion(context, served);
      return () => done(0);
    },
    refuse: done,
  });
}

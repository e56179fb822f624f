import { decide } from '../decisions.ts';
import { groupOfType } from '../lookup.ts';
import type { GroupContext, TargetsFound } from '../types.ts';
import type { ServedGroup } from './served-group.ts';
import { writeTargets } from './targets.ts';

/** Writes a target assignment computed by another thread. The membership may have changed in the meantime. */
export function targetsFound(context: GroupContext, { groupId, job, targets }: TargetsFound): void {
  const served = groupOfType<ServedGroup>(context, 'consumer', groupId);
  if (served?.assigning !== job) return;
  const members = new Map<string, string>();
  for (const { memberId, instanceId } of job.task.members) if (instanceId !== null) members.set(instanceId, memberId);
  decide(context, served, {
    run: () => {
      if (served.assigning !== job) return () => {};
      served.assigning = null;
      if (targets === null || served.group.assignmentEpoch >= job.epoch) return () => {};
      // Another process may have replaced a static member, together with its target.
      writeTargets(context, served, job.epoch, ({ id, instanceId }) => {
        return targets.get(id) ?? targets.get(members.get(instanceId ?? '') ?? '');
      });
      return () => {};
    },
    refuse: () => {
      if (served.assigning === job) served.assigning = null;
    },
  });
}

import { countdown } from '../../base/countdown.ts';
import type { Logger } from '../../base/logger.ts';
import type { StateJob, StateJobDone } from '../../groups/share/state-jobs.ts';
import type { ShareStateClient, StateOutcome } from '../../protocol/share-state.ts';

/** Asks the share coordinators to initialize or delete the state of a share group's partitions. */
export function doStateJob(
  client: ShareStateClient,
  job: StateJob,
  logger: Logger,
  done: (result: StateJobDone) => void,
): void {
  const failures = new Map<string, Map<number, StateOutcome>>();
  const oneDone = countdown(job.steps.length, () => done({ api: 'shareStateDone', job, failures }));
  for (const { key, start } of job.steps) {
    const one = ({ errorCode, errorMessage }: StateOutcome): void => {
      if (errorCode !== 0) {
        const fields = { group: job.groupId, reason: errorMessage };
        if (failures.size === 0) logger.warn(fields, `share state could not be ${start ? 'initialised' : 'deleted'}`);
        failures.set(
          key.topicId,
          (failures.get(key.topicId) ?? new Map()).set(key.partition, { errorCode, errorMessage }),
        );
      }
      oneDone();
    };
    if (start === undefined) client.delete(key, one);
    else client.initialize(key, start.stateEpoch, start.startOffset, one);
  }
}

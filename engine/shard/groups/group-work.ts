import type { Logger } from '../../base/logger.ts';
import { noPatterns } from '../../base/patterns.ts';
import { assignPartitions } from '../../groups/consumer/assign/assignors.ts';
import { assignTasks } from '../../groups/streams/sticky.ts';
import type { GroupMessage, GroupResult } from '../../groups/types.ts';
import type { GroupCaller } from '../../protocol/group-calls.ts';
import { requesterAt } from '../../security/acl-index.ts';
import type { Authorizer } from '../../security/authorizer.ts';
import type { ShardEnvironment } from '../shard-start.ts';
import type { ShardTopics } from './shard-topics.ts';
import { topicsOfPatterns } from './topics-of-patterns.ts';

export type GroupWorkEnvironment = Pick<ShardEnvironment, 'patterns' | 'assignPartitions' | 'assignTasks'>;

/** Runs work that would take too long on a shard's thread, in the background if the environment supports that. */
export function groupWork(
  environment: GroupWorkEnvironment,
  topics: ShardTopics,
  logger: Logger,
  authorizer: Authorizer | undefined,
): (message: Exclude<GroupMessage, { readonly kind: 'shareState' | 'findLogStarts' }>) => Promise<GroupResult> {
  const { patterns = noPatterns } = environment;
  const assign = environment.assignPartitions ?? (async (assignor, task) => assignPartitions(assignor, task));
  return async (message) => {
    const { groupId } = message;
    // After a failure, the group asks again with its next heartbeat.
    const failed = (error: unknown): null => {
      logger.error({ err: error, group: groupId, work: message.kind }, 'a background task for a group failed');
      return null;
    };
    if (message.kind === 'resolvePatterns') {
      const { version } = topics;
      const isVisible = visibleTo(message.caller, authorizer);
      const found = await topicsOfPatterns(message.patterns, topics.directory, patterns, isVisible).catch(failed);
      return { api: 'patternsResolved', groupId, version, found: found ?? new Map() };
    }
    if (message.kind === 'assignTasks') {
      const { job } = message;
      const targets = environment.assignTasks?.(job.input).catch(failed) ?? assignTasks(job.input);
      return { api: 'tasksAssigned', groupId, job, targets: await targets };
    }
    const { job } = message;
    return { api: 'targetsFound', groupId, job, targets: await assign(job.assignor, job.task).catch(failed) };
  };
}

function visibleTo(caller: GroupCaller | null, authorizer: Authorizer | undefined): (topic: string) => boolean {
  if (authorizer === undefined) return () => true;
  const asker = requesterAt(caller?.principal ?? '', caller?.clientHost.slice(1) ?? '');
  return (topic) => authorizer.decide(asker, 'Describe', 'Topic', topic);
}

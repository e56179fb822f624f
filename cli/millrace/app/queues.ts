/** Sets up the share groups of `--queue` as the administrator, so that their workers need no right to change anything. */

import { withRetries } from '#client/with-retries.ts';
import { CommandError } from '#features/common/command-error.ts';
import { deadLetterKey, deadLetterTopicIn } from '#features/dead-letters/group-configs.ts';
import { defaultTopicOf } from '#features/dead-letters/worker-topic.ts';
import type { PlanContext } from '#features/declare/steps.ts';
import { describeGroup, setMissingDefaults } from '#features/embed/queue/group-defaults.ts';
import { type GrantFlags, groupsOf } from './grants.ts';

const setupTimeoutMs = 60_000;

/** Declares the ACLs with which a worker checks its dead-letter topic, and changes nothing. Throws CommandError. */
export async function planQueues(name: string, flags: GrantFlags, planning: PlanContext): Promise<void> {
  const { client, declared, note } = planning;
  if (flags.queue === undefined) return;
  for (const topic of flags.queue) {
    if ((await client.admin.findTopic(topic)) !== null) continue;
    throw new CommandError(`There is no topic ${topic}. Create the queue first: millrace topic create ${topic}`);
  }
  for (const group of groupsOf(name, flags)) {
    const { own } = await describeGroup(client, group);
    const topic = own.has(deadLetterKey) ? deadLetterTopicIn(own) : defaultTopicOf(group);
    if (topic === null) note(`group ${group} drops failed jobs, because its ${deadLetterKey} is empty`);
    else declared.allow(`User:${name}`, ['Describe', 'DescribeConfigs'], ['Topic', topic]);
  }
}

/** Configs that a group has already stay as they are. Throws CommandError, KafkaError or NoResponse. */
export async function setUpQueues(name: string, flags: GrantFlags, { client, note }: PlanContext): Promise<void> {
  for (const topic of flags.queue ?? []) {
    for (const group of groupsOf(name, flags)) {
      const signal = AbortSignal.timeout(setupTimeoutMs);
      const setUp = () => setMissingDefaults({ client, topic, group, signal, warnOnce: note });
      await withRetries(setUp, { timeoutMs: setupTimeoutMs }).catch((error: Error) => {
        if (error.name !== 'AbortError') throw error;
        throw new CommandError(`Not all brokers have the configs of group ${group} yet. Run the command again.`);
      });
      const { own } = await describeGroup(client, group);
      if (!own.has(deadLetterKey))
        throw new CommandError(`${name} gets no access, because group ${group} has no dead-letter topic.`);
      const deadLetters = deadLetterTopicIn(own);
      if (deadLetters !== null) note(`group ${group} retries failed jobs, and then moves them to ${deadLetters}`);
    }
  }
}

/** Gives a worker's group a dead-letter topic, or tells the worker what an administrator must do. */
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { isRetriable } from '#client/with-retries.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import {
  bestEffortKey,
  copyKey,
  deadLetterKey,
  deadLetterTopicIn,
  type GroupOverrides,
  hasDefaultTopic,
} from './group-configs.ts';
import { enableKey } from './letters.ts';
import { hasCode } from './topics.ts';
import { defaultTopicOf, ensureDeadLetterTopic, type QueueSetup } from './worker-topic.ts';

/** A default dead-letter topic must never stall a partition, which on Millrace needs `bestEffortKey`. */
export async function setUpDeadLetters(setup: QueueSetup, own: GroupOverrides, isMillrace: boolean): Promise<boolean> {
  const { client, group, warnOnce } = setup;
  const resource = { type: resourceType.group, name: group };
  const name = defaultTopicOf(group);
  const set = new Map([[deadLetterKey, name]]);
  if (isMillrace) set.set(bestEffortKey, name);
  if (!own.has(copyKey)) set.set(copyKey, 'true');
  try {
    await alterConfigs(client, resource, { set, validateOnly: true });
    await ensureDeadLetterTopic(setup, name, 'new');
    await alterConfigs(client, resource, { set });
    return true;
  } catch (error) {
    if (!(error instanceof KafkaError) || isRetriable(error)) throw error;
    warnOnce(
      `group ${group} drops failed jobs, because its dead-letter topic cannot be set up (${error.message}). ${await instructionsFor(client, group)}`,
    );
    return false;
  }
}

/** The topic may have been deleted, or left behind by a restore or a mirror, since the group was set up. */
export async function checkDeadLetters(setup: QueueSetup, own: GroupOverrides): Promise<void> {
  const { client, group, warnOnce } = setup;
  const name = deadLetterTopicIn(own);
  if (name === null) return;
  const ownership = hasDefaultTopic(own) ? 'default' : name === defaultTopicOf(group) ? 'defaultName' : 'chosen';
  try {
    await ensureDeadLetterTopic(setup, name, ownership);
  } catch (error) {
    if (!(error instanceof KafkaError) || isRetriable(error)) throw error;
    const commands = await topicCommands(client, name);
    warnOnce(`the dead-letter topic of group ${group} may not work (${error.message}). ${instructions(commands)}`);
  }
}

/** A user who may not describe the topic cannot tell which command is needed. */
async function topicCommands(client: Client, name: string): Promise<string[]> {
  const create = `millrace topic create ${name} --config ${enableKey}=true --config retention.ms=-1 --config retention.bytes=-1`;
  const enable = `millrace config topic ${name} --set ${enableKey}=true`;
  try {
    return [(await client.admin.findTopic(name)) === null ? create : enable];
  } catch (error) {
    if (!hasCode(error, errorCode.TOPIC_AUTHORIZATION_FAILED)) throw error;
    return [`${create} || ${enable}`];
  }
}

export async function instructionsFor(client: Client, group: string): Promise<string> {
  const topic = defaultTopicOf(group);
  const configure = `millrace config group ${quoted(group)} --set ${deadLetterKey}=${topic} --set ${copyKey}=true`;
  return instructions([...(await topicCommands(client, topic)), configure]);
}

/** A group ID as a word of a shell command. */
export function quoted(group: string): string {
  return /^[\w.-]+$/.test(group) ? group : `'${group.replaceAll("'", "'\\''")}'`;
}

function instructions(commands: readonly string[]): string {
  return ['An administrator can run:', ...commands].join('\n  ');
}

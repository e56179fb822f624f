/** Drains a broker, and returns it to service. */

import { alterConfigs } from '#client/alter-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../../common/command-error.ts';
import { stuckSentences } from '../explain.ts';
import { balanceOnce, planFor, type RunSettings } from '../once.ts';
import { ReassignmentExecutor } from '../reassignment-executor.ts';
import { hiddenReplicas } from './hidden-topics.ts';
import type { NodeOperation } from './node-operation.ts';
import { brokerResource, cordonKey, uncordon, untilBrokerIs } from './steps.ts';

/** Cordons the broker, and reassigns its replicas. Throws CommandError. */
export async function drainBroker(work: NodeOperation, id: number, moving: RunSettings, isUp: boolean): Promise<void> {
  const settings = { ...moving, leaving: [id], evensOut: false };
  await new ReassignmentExecutor(work.cluster, settings).finishEarlierRun(settings.sampleMs);
  // Check that the drain can complete before changing anything.
  await requireNoHiddenTopics(work, id);
  const { stuck } = planFor(await work.cluster.weigh(0), settings);
  if (stuck.length > 0) throw new CommandError(stuckSentences(stuck).join('\n'));
  if (isUp) await cordon(work, id);
  await balanceOnce(work.cluster, settings);
}

/** Throws CommandError if a drain would leave replicas behind. */
export async function requireNoHiddenTopics(
  { client, cluster }: Pick<NodeOperation, 'client' | 'cluster'>,
  id: number,
): Promise<void> {
  const hidden = await hiddenReplicas(client, await cluster.survey(), id);
  if (hidden !== null) throw new CommandError(`Broker ${id} ${hidden}, so you cannot drain it.`);
}

async function cordon(work: NodeOperation, id: number): Promise<void> {
  work.say(`Cordoning broker ${id}, so that it gets no new replicas.`);
  await work.cluster.confirmLease();
  try {
    await alterConfigs(work.client, brokerResource(id), { set: new Map([[cordonKey, '*']]) });
  } catch (error) {
    const errors: readonly number[] = [errorCode.INVALID_CONFIG, errorCode.INVALID_REQUEST];
    if (!(error instanceof KafkaError && errors.includes(error.code))) throw error;
    work.say(`Continuing without a cordon, so new topics may still use the broker: ${error.text}`);
  }
}

/** Removes the cordon of a drain. With `fill`, it then balances the cluster. */
export async function fillBroker(work: NodeOperation, id: number, fill: RunSettings | null): Promise<void> {
  await untilBrokerIs(work, id, 'up');
  work.say(`Broker ${id} is online.`);
  await uncordon(work, id, `Uncordoning broker ${id}.`);
  if (fill !== null) await balanceOnce(work.cluster, fill);
}

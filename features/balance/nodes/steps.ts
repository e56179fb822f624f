/** Steps shared by the `millrace node` commands. */

import { alterConfigs } from '#client/alter-configs.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { quorumRequest } from '#client/quorum.ts';
import { type QuorumMember, votersIn } from '#engine/metadata/quorum-members.ts';
import { risksOfStop, type StopRisk } from '#engine/metadata/stop-risks.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '../../common/command-error.ts';
import { countText } from '../../common/text/count-text.ts';
import { askTimeoutMs, type ClusterSurvey, readMinIsr } from '../survey.ts';
import { hiddenLastReplicas } from './hidden-topics.ts';
import type { NodeOperation } from './node-operation.ts';
import { laggingPartitions, partitionsText } from './safety.ts';

export const cordonKey = 'cordoned.log.dirs';

export function brokerResource(id: number) {
  return { type: resourceType.broker, name: String(id) };
}

export async function readSetting(work: NodeOperation, id: number, key: string): Promise<string> {
  const [configs] = await describeConfigs(work.client, [brokerResource(id)]);
  return configs.find(({ name }) => name === key)?.value ?? '';
}

/** Removes a drain's cordon. Cordons on individual directories belong to the operator and are kept. */
export async function uncordon(work: NodeOperation, id: number, message: string): Promise<void> {
  if ((await readSetting(work, id, cordonKey)) !== '*') return;
  work.say(message);
  await work.cluster.confirmLease();
  await alterConfigs(work.client, brokerResource(id), { set: new Map([[cordonKey, '']]) });
  await work.waitFor(`broker ${id} is uncordoned`, async () =>
    (await readSetting(work, id, cordonKey)) === '*' ? 'the change has not reached it yet' : null,
  );
}

export function isUpIn({ brokers }: ClusterSurvey, id: number): boolean {
  return brokers.some((each) => each.id === id && each.isUp);
}

/** Whether the node is a broker or voter, or appears in any partition's replicas. */
export function isKnown(id: number, { brokers, partitions }: ClusterSurvey, members: readonly QuorumMember[]): boolean {
  const isIt = (each: { readonly id: number }): boolean => each.id === id;
  return (
    brokers.some(isIt) || votersIn(members).some(isIt) || partitions.values().some((each) => each.replicas.includes(id))
  );
}

export async function readRisks(work: NodeOperation, id: number): Promise<StopRisk[]> {
  const survey = await work.survey();
  const hidden = isUpIn(survey, id) ? await hiddenLastReplicas(work.client, survey, id) : null;
  const risks = risksOfStop(
    id,
    survey.partitions.values(),
    await readMinIsr(work.client, survey),
    await work.members(),
  );
  return hidden === null ? risks : [...risks, { text: `it ${hidden}`, isLasting: true }];
}

/** Throws CommandError for permanent risks, unless `--force` accepts them. */
export function rejectPermanentRisks(work: NodeOperation, id: number, risks: readonly StopRisk[]): void {
  const lasting = risks.filter(({ isLasting }) => isLasting).map(({ text }) => text);
  if (lasting.length === 0 || work.flags.force === true) return;
  throw new CommandError(
    `Clients would notice if node ${id} stopped: ${lasting.join(', and ')}. --force stops it anyway.`,
  );
}

export async function untilSafeToStop(work: NodeOperation, id: number): Promise<void> {
  work.say(`Checking that node ${id} can be stopped safely.`);
  await work.waitFor(`node ${id} can stop`, async () => {
    const risks = await readRisks(work, id);
    rejectPermanentRisks(work, id, risks);
    return risks.find(({ isLasting }) => !isLasting)?.text ?? (await controllersObstacle(work, id));
  });
  await work.cluster.confirmLease();
}

/**
 * Asks the controller too, because only it knows which other nodes it has allowed to stop. With its permission, the node
 * skips its own wait. A controller that lacks this extension, or refuses the user, gives no verdict, and then the node
 * decides for itself.
 */
async function controllersObstacle(work: NodeOperation, nodeToStop: number): Promise<string | null> {
  const options = { controller: true, isRepeatable: true, timeoutMs: askTimeoutMs } as const;
  const { stopVerdict } = await work.client.call(apiKey.ElectLeaders, { topicPartitions: [], nodeToStop }, options);
  return stopVerdict?.mayStop === false ? stopVerdict.reason : null;
}

export function untilBrokerIs(work: NodeOperation, id: number, state: 'up' | 'down'): Promise<void> {
  return work.waitFor(`broker ${id} is ${state}`, async () => {
    const isUp = isUpIn(await work.survey(), id);
    if (isUp === (state === 'up')) return null;
    return isUp ? 'it is still online' : 'it is not online yet; check its log';
  });
}

/** Waits until the broker is up, has all replicas in sync, and has regained its preferred leaderships. */
export async function waitUntilRecovered(work: NodeOperation, id: number): Promise<void> {
  await untilBrokerIs(work, id, 'up');
  work.say(`Broker ${id} is online. Its replicas are catching up.`);
  await work.waitFor(`broker ${id} is in sync`, async () => {
    const survey = await work.survey();
    const behind = laggingPartitions(id, survey.partitions.values());
    if (!isUpIn(survey, id)) return 'it is down again';
    return behind.length === 0 ? null : `it lags in ${partitionsText(behind)}`;
  });
  let isSaid = false;
  await work.waitFor(`broker ${id} leads its partitions`, async () => {
    const ledByOthers = [...(await work.survey()).partitions.values()].filter(
      ({ replicas, leader, inSync }) => replicas[0] === id && leader >= 0 && leader !== id && inSync.includes(id),
    );
    if (ledByOthers.length === 0) return null;
    if (!isSaid) work.say(`Restoring broker ${id} as the leader of ${countText(ledByOthers.length, 'partition')}.`);
    isSaid = true;
    await work.cluster.elect(ledByOthers);
    return `other brokers lead ${partitionsText(ledByOthers)}`;
  });
}

/** The node's advertised broker host, or else its controller host. */
export async function hostOf(work: NodeOperation, id: number, { brokers }: ClusterSurvey): Promise<string> {
  const broker = brokers.find((each) => each.id === id);
  if (broker !== undefined) return broker.host;
  const { nodes } = await work.client.call(apiKey.DescribeQuorum, quorumRequest);
  return nodes.find(({ nodeId }) => nodeId === id)?.listeners[0]?.host ?? '';
}

/** Finds internal topics that one broker's failure would take away, although the cluster has more. */

import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { replaysTopic } from '#engine/base/feature-topics.ts';
import { mirrorStateTopic } from '#engine/base/mirror.ts';
import { acceptedFactorKey } from '#engine/base/replication-factor.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { notChecked } from './run-checks.ts';
import { withSingleReplicas } from './single-replicas.ts';

const offsetsTopic = '__consumer_offsets';
const factorKey = 'offsets.topic.replication.factor';

export async function internalReplication(client: Client, schemasTopic: string, server: string): Promise<Diagnostic[]> {
  const { brokers } = await registeredBrokers(client);
  if (brokers.length < 2) return [];
  const contents = {
    [offsetsTopic]: 'the offsets of groups',
    __transaction_state: 'the state of transactions',
    __share_group_state: 'the state of share groups',
    [schemasTopic]: 'the schemas',
    [replaysTopic]: 'the replay history of dead letters',
    [mirrorStateTopic]: 'the progress of mirrors',
  };
  const check = async (name: string, content: string): Promise<Diagnostic[]> => {
    const topic = await client.admin.findTopic(name);
    if (topic === null) return name === offsetsTopic ? configWarnings(client) : [];
    if ((await withSingleReplicas(client, [topic])).length === 0) return [];
    return [
      {
        what: `${name} has partitions with one replica, so the failure of one broker can take away ${content}.`,
        advice: `Run \`millrace topic add-replicas ${name} --server ${server}\`. To accept the risk, set ${acceptedFactorKey}=1 on the topic.`,
      },
    ];
  };
  const reasons: string[] = [];
  const checked = Object.entries(contents).map(([name, content]) =>
    check(name, content).catch((error: unknown) => {
      if (!isError(error)) throw error;
      reasons.push(error.message);
      return [];
    }),
  );
  const found = (await Promise.all(checked)).flat();
  const [reason] = reasons.sort();
  return reason === undefined ? found : [...found, notChecked('the replication of internal topics', reason)];
}

/** The topic is created for the first group, by whichever broker is asked. */
async function configWarnings(client: Client): Promise<Diagnostic[]> {
  const found = (await client.admin.nodes()).map(async (node) => {
    const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    return configs!.some(({ name, value }) => name === factorKey && value === '1') ? [node] : [];
  });
  const nodes = (await Promise.all(found)).flat().sort((a, b) => a - b);
  if (nodes.length === 0) return [];
  const what = `${factorKey} is 1 on broker ${nodes.join(', ')}, so ${offsetsTopic} will be created with one replica.`;
  return [{ what, advice: 'Delete that line from the properties files, and restart the brokers.' }];
}

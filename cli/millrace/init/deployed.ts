/** Compares a cluster's folder with the running cluster. Everything here throws CommandError, KafkaError or NoResponse. */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { abbreviateList } from '#features/common/text/names-text.ts';
import { adminPath, existingNodePath } from './folder-edits.ts';
import { type PasswordStep, superUsersIn, users } from './names.ts';
import { hasPasswordStep } from './node-password.ts';
import { type ClusterPlan, readPlan } from './plan.ts';

export async function requireOwnCluster(client: Client, directory: string, plan: ClusterPlan): Promise<void> {
  const { clusterId } = await registeredBrokers(client);
  if (clusterId === plan.clusterId) return;
  throw new CommandError(`${directory} belongs to cluster ${plan.clusterId}, but the server to cluster ${clusterId}.`);
}

/** A step must lock out no node, and its files must not undo what was edited on a host. */
export async function requireReadyFor(
  step: PasswordStep,
  client: Client,
  directory: string,
  plan: ClusterPlan,
): Promise<void> {
  await requireOwnCluster(client, directory, plan);
  const refusal = (text: string) => new CommandError(`${text} --force skips this check.`);
  for (const { brokerId: id, isFenced } of (await registeredBrokers(client)).brokers) {
    const node = plan.nodes.find((each) => each.id === id);
    if (node === undefined) throw refusal(`Broker ${id} has no folder in ${directory}, so it would be locked out.`);
    if (isFenced) throw refusal(`Broker ${id} is down, so its settings are unknown.`);
    const path = existingNodePath(directory, node, 'properties');
    const live = await staticConfigs(client, id);
    if (plan.otherLogin?.step !== step && !hasPasswordStep(plan, live.get('super.users') ?? undefined)) {
      throw refusal(
        `Broker ${id} lacks the step "${plan.otherLogin!.step}". Copy ${path} to its host, and restart it.`,
      );
    }
    const keys = differingKeys(live, readPropertiesAsWritten(path));
    if (keys.length === 0) continue;
    throw refusal(
      `Broker ${id} and ${path} differ in ${abbreviateList(keys)}. Copy the host's file here, or restart the node with this one.`,
    );
  }
}

/** What a broker read from its file when it started. Secret values are null. */
async function staticConfigs(client: Client, id: number): Promise<Map<string, string | null>> {
  const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(id) }], {
    includeSynonyms: true,
  });
  const own = configs.flatMap(({ name, synonyms }) =>
    synonyms.filter((each) => each.name === name && each.source === configSource.file),
  );
  return new Map(own.map(({ name, value }) => [name, value]));
}

/** Brokers derive the first, and the second changes without a restart. */
const ignoredKeys = new Set(['broker.id', 'controller.quorum.bootstrap.servers']);

function differingKeys(live: ReadonlyMap<string, string | null>, written: ReadonlyMap<string, string>): string[] {
  const withoutNodes = (list: string) => superUsersIn(list).filter((each) => !each.startsWith(`User:${users.node}`));
  return [...new Set([...live.keys(), ...written.keys()])].filter((key) => {
    const [running, stored] = [live.get(key), written.get(key)];
    if (ignoredKeys.has(key)) return false;
    if (running === undefined || stored === undefined) return true;
    // Only the host can resolve config providers.
    if (running === null || stored.includes('${')) return false;
    return key === 'super.users'
      ? `${withoutNodes(running)}` !== `${withoutNodes(stored)}`
      : running.trim() !== stored.trim();
  });
}

/** Finds retired nodes in the cluster, if `commandConfig` is in its administrator's folder. */
export async function retiredNodeWarnings(client: Client, commandConfig: string | undefined): Promise<Diagnostic[]> {
  if (commandConfig === undefined) return [];
  const directory = dirname(dirname(commandConfig));
  if (!existsSync(adminPath(directory, 'plan'))) return [];
  const plan = readPlan(directory);
  if (plan.retired.length === 0) return [];
  const { clusterId, brokers } = await registeredBrokers(client);
  const present = plan.retired.filter(
    ({ id }) => clusterId === plan.clusterId && brokers.some(({ brokerId }) => brokerId === id),
  );
  return present.map(({ id, host }) => ({
    what: `Node ${id} on ${host} is retired in ${directory}, but it is registered in the cluster.`,
    advice: `Run \`millrace node drain ${id} --remove\`, and disable its service, so that it does not rejoin at its next boot.`,
    isAdvanceNotice: true,
  }));
}

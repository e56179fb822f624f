/** Proposes a plan that spreads the partitions of topics over brokers. */

import type { Client } from '#client/client.ts';
import { type PlaceableBrokers, placeReplicas } from '#engine/controller/placement.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { CommandError } from '#features/common/command-error.ts';
import { duplicatesOf } from '../../kit/duplicates-of.ts';
import { findTopics, requireTopic, withDirectories } from './current-places.ts';
import { anyDirectory, planText } from './plan.ts';

/** Throws CommandError or KafkaError. */
export async function generate(
  client: Client,
  names: readonly string[],
  brokerList: string,
  isRackAware: boolean,
  say: (line: string) => void,
): Promise<void> {
  const ids = parseBrokers(brokerList);
  const topics = await findTopics(client, names);
  const current = names.flatMap((topic) =>
    requireTopic(topics, topic).partitions.map(({ partition, replicas }) => ({ topic, partition, replicas })),
  );
  const brokers = await placeableBrokers(client, ids, isRackAware);
  const proposed = names.flatMap((topic) => {
    const { partitions } = requireTopic(topics, topic);
    const placed = placeReplicas(brokers, partitions.length, partitions[0]!.replicas.length, new SystemRandom());
    if ('problem' in placed) throw new CommandError(placed.problem);
    return placed.assignments.map((replicas, index) => {
      const { partition } = partitions[index]!;
      return { topic, partition, replicas, directories: replicas.map(() => anyDirectory) };
    });
  });
  say(`Current partition replica assignment\n${planText(await withDirectories(client, current))}\n`);
  say(`Proposed partition reassignment configuration\n${planText(proposed)}`);
}

function parseBrokers(text: string): number[] {
  const ids = text.split(',').map((id) => {
    if (!/^[+-]?\d{1,9}$/.test(id)) throw new CommandError(`For input string: "${id}"`);
    return Number(id);
  });
  const twice = duplicatesOf(ids);
  if (twice.length === 0) return ids;
  throw new CommandError(`Broker list contains duplicate entries: [${twice.join(', ')}]`);
}

async function placeableBrokers(
  client: Client,
  ids: readonly number[],
  isRackAware: boolean,
): Promise<PlaceableBrokers> {
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  const chosen = brokers.filter(({ nodeId }) => ids.includes(nodeId));
  const withRack = chosen.filter(({ rack }) => rack !== null).length;
  if (isRackAware && withRack > 0 && withRack < chosen.length) {
    throw new CommandError(
      'Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment without rack information.',
    );
  }
  const placeable = chosen.map(({ nodeId: id, rack }) => {
    const state = { id, rack: isRackAware ? rack : null, fenced: false, inControlledShutdown: false };
    return [id, { ...state, logDirs: [], cordonedLogDirs: [] }] as const;
  });
  return { brokers: () => placeable };
}

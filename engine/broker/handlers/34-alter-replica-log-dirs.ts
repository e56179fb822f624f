import { isTooLongForFuture } from '../../base/directory-names.ts';
import { topicNameHashOfString } from '../../metadata/columns/placement.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { AlterReplicaLogDirsRequest } from '../../protocol/generated/alter-replica-log-dirs-request.js';
import type { AlterReplicaLogDirsResponse } from '../../protocol/generated/alter-replica-log-dirs-response.js';
import type { Init } from '../../protocol/types.ts';
import { askOwners, type OwnerItem } from '../ask-owners.ts';
import type { AlterLogDirItem, AlterLogDirResult } from '../partition-requests.ts';
import type { Request } from '../request.ts';
import type { BrokerServices, LogDirectoryView } from '../services.ts';

const { INVALID_TOPIC_EXCEPTION, LOG_DIR_NOT_FOUND, REQUEST_TIMED_OUT, UNKNOWN_TOPIC_OR_PARTITION } = errorCode;

/**
 * AlterReplicaLogDirs, versions 1 and 2 (KIP-113): moves replicas of this node to other log directories. A move that is
 * accepted continues by itself, even after a restart, and DescribeLogDirs shows it; a later request for the same
 * replica replaces it. If this node does not have the replica yet, the directory is remembered, and the error is
 * REPLICA_NOT_AVAILABLE or UNKNOWN_TOPIC_OR_PARTITION. If a partition is named twice, the last directory counts.
 */
export function handleAlterReplicaLogDirs(
  request: AlterReplicaLogDirsRequest,
  directories: readonly LogDirectoryView[],
  context: Request,
  services: BrokerServices,
  respond: (response: Init<AlterReplicaLogDirsResponse>) => void,
): void {
  const indexOf = new Map(directories.map(({ path }, index) => [path, index]));
  const responses = new Map<string, Map<number, number>>();
  const items: OwnerItem<AlterLogDirItem, AlterLogDirResult>[] = [];
  for (const [topic, paths] of lastPaths(request)) {
    const codes = new Map<number, number>();
    responses.set(topic, codes);
    const hash = topicNameHashOfString(topic);
    for (const [partition, path] of paths) {
      const directory = indexOf.get(path);
      if (directory === undefined || partition < 0) {
        const code = directory === undefined ? LOG_DIR_NOT_FOUND : UNKNOWN_TOPIC_OR_PARTITION;
        codes.set(partition, isTooLongForFuture(topic, partition) ? INVALID_TOPIC_EXCEPTION : code);
        continue;
      }
      // Reserve the partition's position in the response.
      codes.set(partition, 0);
      items.push({
        owner: services.placement.shardOf(hash, partition),
        item: { topic, partition, directory },
        // It is not known whether a shard that died had begun the move.
        onResponse: (response) => codes.set(partition, response?.errorCode ?? REQUEST_TIMED_OUT),
      });
    }
  }
  askOwners(services, context, {
    items,
    ask: (some) => ({ kind: 'alterLogDirs', items: some }),
    done: () => respond({ results: [...responses].map(([topicName, codes]) => resultOf(topicName, codes)) }),
  });
}

function lastPaths({ dirs }: AlterReplicaLogDirsRequest): Map<string, Map<number, string>> {
  const topics = new Map<string, Map<number, string>>();
  for (const { path, topics: named } of dirs) {
    for (const { name, partitions } of named) {
      const paths = topics.get(name) ?? new Map<number, string>();
      topics.set(name, paths);
      for (const partition of partitions) paths.set(partition, path);
    }
  }
  return topics;
}

function resultOf(topicName: string, codes: ReadonlyMap<number, number>) {
  const partitions = [...codes].map(([partitionIndex, code]) => ({ partitionIndex, errorCode: code }));
  return { topicName, partitions };
}

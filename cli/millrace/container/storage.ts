/** Formats a container's directories at its first start. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isLoopback } from '#engine/base/host-address.ts';
import { SystemRandom } from '#engine/io/random.ts';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { metadataLogDirectory } from '#engine/quorum/raft-startup.ts';
import type { PrintLine } from '#features/common/print-line.ts';
import { format } from '#features/common/storage/format.ts';
import { type FormatPlan, planFormat } from '#features/common/storage/format-plan.ts';
import { withUnknownHistory } from '#features/common/storage/unknown-history.ts';
import { parseStorageArguments } from '../../kit/storage-arguments.ts';
import { initialUsers } from './bitnami-sasl.ts';
import { type Container, type Environment, isForBitnami } from './container.ts';

/** The apache/kafka image's default, so that nodes without the variable form one cluster. */
const defaultClusterId = '5L6g3nShT-eMCtK--X86sw';

const isOn = (value = ''): boolean => /^(true|yes|1)$/i.test(value);

/** Throws CommandError. */
export async function formatStorage(config: BrokerConfig, file: string, container: Container, say: PrintLine) {
  const { environment } = container;
  if (isOn(environment.KAFKA_SKIP_KRAFT_STORAGE_INIT)) return;
  const meta = join(config.metadataLogDir, metaPropertiesFileName);
  const isFormatted = existsSync(meta);
  const stored = isFormatted ? /^cluster\.id=(\S+)/m.exec(readFileSync(meta, 'utf8'))?.[1] : undefined;
  const given = clusterIdOf(container, stored);
  // A formatted node keeps its cluster ID if none is given.
  if (given === undefined && isFormatted) return;
  const properties = parseProperties(new TextDecoder().decode(readFileSync(file)));
  // Clients must be able to tell apart the clusters that brokers for ZooKeeper form.
  const isAlone = config.voters.length === 1 && config.voters[0].nodeId === config.nodeId;
  const isSeparate = properties.has('zookeeper.connect') && isAlone && isLoopback(config.voters[0].host);
  const clusterId = given ?? (isSeparate ? randomUuid(new SystemRandom()) : defaultClusterId);
  const parameters = ['format', '--ignore-formatted', `--cluster-id=${clusterId}`, ...quorumFlags(config, environment)];
  const plan = planFormat(config, parseStorageArguments([...parameters, '-c', file]));
  const users = initialUsers(properties, environment).filter(
    ({ name }) => !plan.users.some((own) => own.name === name),
  );
  const run = () => format(config, { ...plan, users: [...plan.users, ...users] }, true, say);
  // A directory that has lost only its meta.properties still has its vote, which must not be overwritten.
  const isEmpty = !isFormatted && !existsSync(join(config.metadataLogDir, metadataLogDirectory));
  // An empty directory may be a volume that is lost or not mounted, so its voter must not help to found a second cluster.
  const awaitsVoters = isEmpty && isOneOfSeveralVoters(config, plan);
  await (awaitsVoters ? withUnknownHistory(resolve(config.metadataLogDir), plan, run) : run());
}

function isOneOfSeveralVoters({ isController, nodeId, voters }: BrokerConfig, { quorum }: FormatPlan): boolean {
  const ids =
    quorum.kind === 'initial-controllers' ? quorum.voters.map(({ id }) => id) : voters.map((each) => each.nodeId);
  return isController && ids.length > 1 && ids.includes(nodeId);
}

/** Undefined if no variable names the cluster. As in bitnami/kafka, its variables yield to the stored ID. */
export function clusterIdOf({ environment, warn }: Container, stored?: string): string | undefined {
  const { CLUSTER_ID, KAFKA_CLUSTER_ID, KAFKA_KRAFT_CLUSTER_ID } = environment;
  if (CLUSTER_ID) return CLUSTER_ID;
  const isBitnami = isForBitnami(environment);
  if (KAFKA_CLUSTER_ID && !isBitnami) warn('KAFKA_CLUSTER_ID is ignored, as in apache/kafka: set CLUSTER_ID');
  const given = KAFKA_KRAFT_CLUSTER_ID || (isBitnami && KAFKA_CLUSTER_ID) || undefined;
  if (given === undefined || stored === undefined) return given;
  if (given !== stored) warn(`the cluster ID ${given} is ignored, because the data belongs to cluster ${stored}`);
  return stored;
}

/** As in apache/kafka, STORAGE_FORMAT_ARGS adds arguments such as --initial-controllers. */
function quorumFlags({ isController, voters, bootstrapServers }: BrokerConfig, environment: Environment): string[] {
  const given = (environment.STORAGE_FORMAT_ARGS ?? '').split(/\s+/).filter((word) => word !== '');
  if (given.length > 0 || !isController || voters.length > 0) return given;
  if (environment.KAFKA_INITIAL_CONTROLLERS) return ['--initial-controllers', environment.KAFKA_INITIAL_CONTROLLERS];
  return bootstrapServers.length === 1 ? ['--standalone'] : [];
}

/** A soak's cluster of three processes, with a directory as its tier. */
import { mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { withRetries } from '#client/with-retries.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, clusterName } from '#engine/security/acl-codes.ts';
import { clientSettings, connectTo } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { BenchCluster } from '../cluster/cluster.ts';
import { cpuSeconds, residentMb } from '../harness/cluster/process-stats.ts';
import { clientPrincipal } from '../harness/cluster/security.ts';
import { RetriableFailure } from './soak-client.ts';
import { type Link, lastingNode, type SoakEnvironment, soakProperties } from './soak-environment.ts';

const beatMs = 1000;
const callTimeoutMs = 10_000;

export class RealSoakEnvironment implements SoakEnvironment, AsyncDisposable {
  readonly beatMs = beatMs;
  readonly hasPatterns = true;
  readonly wallMs = Date.now;
  readonly monotonicMs = (): number => performance.now();
  readonly sleep = (ms: number): Promise<void> => sleep(Math.max(0, ms));
  private readonly cluster: BenchCluster;
  private readonly tier: string;
  private readonly clientSettings: ConnectSettings;
  private last: { readonly atMs: number; readonly cpuSeconds: number } | null = null;

  private constructor(cluster: BenchCluster, tier: string) {
    this.cluster = cluster;
    this.tier = tier;
    const { security } = cluster.local;
    this.clientSettings = security === null ? {} : clientSettings(readPropertiesFile(security.clientFile));
  }

  /** The logs and the tier are stored under `root`. */
  static async start(
    root: string,
    more: Readonly<Record<string, string>>,
    isSecured: boolean,
  ): Promise<RealSoakEnvironment> {
    const tier = join(root, 'tier');
    mkdirSync(tier);
    const properties = {
      ...soakProperties(beatMs),
      'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage',
      'rsm.config.storage.root': tier,
      'metadata.log.segment.ms': '20000',
      'metadata.log.max.snapshot.interval.ms': '20000',
      'metadata.max.retention.ms': '60000',
      'millrace.http.listeners': '',
      ...more,
    };
    const securedPrefix = isSecured ? 'soak' : undefined;
    const cluster = await BenchCluster.start('ours', { logRoot: root, properties, securedPrefix });
    await allowEverything(cluster);
    return new RealSoakEnvironment(cluster, tier);
  }

  async link(clientId: string): Promise<Link> {
    const bootstrap = `127.0.0.1:${this.cluster.targetOf(lastingNode).port}`;
    const client = await connect({ ...this.clientSettings, bootstrap, clientId, callTimeoutMs }).catch(
      ignoreClientError,
    );
    if (client === null) throw new RetriableFailure(`node ${lastingNode} takes no connection`);
    return {
      send: (node, key, newestVersion, request) =>
        client.call(key, request, { node, newestVersion }).catch(ignoreClientError),
      close: () => client.close(),
    };
  }

  async restart(node: number, isKilled: boolean): Promise<void> {
    await this.cluster.local.stop([node], isKilled ? 'SIGKILL' : 'SIGTERM');
    await this.cluster.local.start([node]);
  }

  /** Throws if the node that is never restarted has exited. */
  gauges(): Record<string, number> {
    const { pid } = this.cluster.targetOf(lastingNode);
    const [before, now] = [this.last, { atMs: performance.now(), cpuSeconds: cpuSeconds(pid) }];
    this.last = now;
    const busy = before === null ? null : (1e5 * (now.cpuSeconds - before.cpuSeconds)) / (now.atMs - before.atMs);
    const { directory } = this.cluster.nodes[lastingNode - 1];
    return {
      'resident memory, MB': residentMb(pid).now,
      descriptors: readdirSync(`/proc/${pid}/fd`).length,
      ...(busy === null ? {} : { 'processor, %': busy }),
      files: sizesIn(directory).length,
      'metadata log, KB': kilobytesIn(join(directory, '__cluster_metadata-0')),
      'tier, KB': kilobytesIn(this.tier),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.stop();
  }
}

/** The load uses every feature. It gets ACLs for them, because a super user's requests would skip the authorizer's lookups. */
async function allowEverything({ local }: BenchCluster): Promise<void> {
  if (local.security === null) return;
  const acls = (['Topic', 'Group', 'TransactionalId', 'Cluster'] as const).map((resource) => ({
    resourceType: aclResource[resource],
    resourceName: resource === 'Cluster' ? clusterName : '*',
    patternType: aclPattern.literal,
    principal: clientPrincipal,
    host: '*',
    operation: aclOperation.All,
    permissionType: aclPermission.allow,
  }));
  await using admin = await connectTo({ bootstrap: local.bootstrap }, local.security.adminFile);
  await withRetries(() => createAcls(admin, acls));
}

function ignoreClientError(error: unknown): null {
  if (error instanceof NoResponse || error instanceof KafkaError) return null;
  throw error;
}

/** Files and directories may be deleted during the scan. */
function sizesIn(path: string): number[] {
  try {
    const found = statSync(path);
    if (!found.isDirectory()) return [Math.min(found.size, found.blocks * 512)];
    return [0, ...readdirSync(path).flatMap((name) => sizesIn(join(path, name)))];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

function kilobytesIn(directory: string): number {
  return sizesIn(directory).reduce((sum, size) => sum + size, 0) / 1000;
}

/** The version and commit of each broker, which show how far a rolling upgrade has come. */
import type { Client } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { printable } from '#features/common/text/printable.ts';

const timeoutMs = 15_000;

export interface BrokerVersion {
  readonly node: number;
  readonly version: string | null;
  readonly commit: string | null;
  /** Why the version is unknown. */
  readonly reason: string | null;
}

export async function describeVersion(client: Client, node: number): Promise<BrokerVersion> {
  const unknown = (reason: string) => ({ node, version: null, commit: null, reason });
  try {
    const response = await client.call(apiKey.DescribeLogDirs, { topics: [], includeBuild: true }, { node, timeoutMs });
    const { build } = response;
    if (build !== undefined) return { node, version: build.version, commit: build.commit || null, reason: null };
    const isDenied = response.errorCode === errorCode.CLUSTER_AUTHORIZATION_FAILED;
    return unknown(isDenied ? 'it needs Describe on the cluster' : 'Apache Kafka');
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
    return unknown(error.message);
  }
}

/** One line for each distinct build. */
export function versionLines(versions: readonly BrokerVersion[]): string[] {
  const byBuild = Map.groupBy(versions, ({ version, commit, reason }) =>
    version === null ? `unknown version (${reason})` : `Millrace ${version}, commit ${commit ?? 'unknown'}`,
  );
  return Array.from(byBuild, ([build, brokers]) => {
    const ids = brokers.map(({ node }) => node).join(', ');
    return `${brokers.length === 1 ? 'Broker' : 'Brokers'} ${ids}: ${printable(build)}`;
  });
}

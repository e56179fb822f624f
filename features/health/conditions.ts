/** Warns about certificates that expire or were rejected, replicas that have stopped replicating, and saturated shards. */
import type { Client } from '#client/client.ts';
import { NoResponse, throwIfError } from '#client/errors.ts';
import { describeMembers } from '#client/quorum.ts';
import { expiryWarnings } from '#engine/base/certificate-expiry.ts';
import { pinnedLoadWarning } from '#engine/base/pinned-load-warning.ts';
import type { CertificateExpiry } from '#engine/base/tls.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import type { Diagnostic } from '../common/diagnostic.ts';
import { printable } from '../common/text/printable.ts';
import type { HealthFinding } from './finding.ts';
import { notChecked } from './run-checks.ts';

const timeoutMs = 10_000;

function certificateWarnings(role: string, node: number, certificates: readonly CertificateExpiry[]): Diagnostic[] {
  const wallMs = Date.now();
  const warningsOf = (own: typeof certificates): Diagnostic[] =>
    expiryWarnings(own, wallMs).map((warning) => ({
      what: `On ${role} ${node}, ${printable(warning)}.`,
      advice: `Replace it, or remove it if it is a CA that is no longer used. The ${role} reloads a store whose file changes.${
        / of mirror /.test(warning) ? ' A mirror needs `millrace mirror alter --source-config`.' : ''
      }`,
      ...(role === 'broker' && { broker: node }),
    }));
  const valid = certificates.filter(({ notAfterMs }) => notAfterMs > wallMs);
  return [
    ...warningsOf(certificates.filter(({ notAfterMs }) => notAfterMs <= wallMs)),
    ...warningsOf(valid).map((warning) => ({ ...warning, isAdvanceNotice: true })),
  ];
}

type Registered = Pick<DescribeLogDirsResponse, 'controllerExpiries' | 'controllerStoreWarnings'>;

/**
 * What controller-only nodes have registered about their certificates and stores. A controller's registration outlasts
 * its removal, so only the members of the quorum count. Throws KafkaError and NoResponse.
 */
export async function controllerWarnings(
  ask: Parameters<typeof describeMembers>[0],
  registered: Registered,
): Promise<Diagnostic[]> {
  const certificates = Map.groupBy(registered.controllerExpiries?.certificates ?? [], ({ controller }) => controller);
  const all = [
    ...Array.from(certificates, ([node, own]) => ({ node, found: certificateWarnings('controller', node, own) })),
    ...(registered.controllerStoreWarnings?.warnings ?? []).map(({ controller: node, text }) => ({
      node,
      found: [storeWarning('controller', node, text)],
    })),
  ];
  if (all.every(({ found }) => found.length === 0)) return [];
  const members = new Set<number>((await describeMembers(ask)).map(({ id }) => id));
  return all.flatMap(({ node, found }) => (members.has(node) ? found : []));
}

function storeWarning(role: string, node: number, text: string): HealthFinding {
  return {
    what: `On ${role} ${node}, ${printable(text)}.`,
    advice: `Correct the file or the setting. The ${role} reloads a file when it changes.`,
    isCritical: false,
  };
}

/** Apache Kafka reports no condition. */
export function conditionWarnings(node: number, condition: DescribeLogDirsResponse['condition']): Diagnostic[] {
  if (condition == null) return [];
  const { stalledReplicas: count, certificates } = condition;
  const expiring = certificateWarnings('broker', node, certificates);
  const stalled = {
    what: `Broker ${node} cannot replicate ${count} ${count === 1 ? 'partition' : 'partitions'}, although it may still be in the ISR.`,
    advice: "The broker's log names the leader and the reason.",
  };
  return count > 0 ? [stalled, ...expiring] : expiring;
}

export function rejectedStoreWarnings(node: number, rejected: DescribeLogDirsResponse['rejectedStores']): Diagnostic[] {
  return (rejected?.warnings ?? []).map((warning) => ({
    what: `On broker ${node}, ${printable(warning)}.`,
    advice:
      "The old ones stay in use, but its next start may fail. Copy the file again, and let the broker's user read it.",
    broker: node,
  }));
}

export function storeProblemWarnings(node: number, problems: DescribeLogDirsResponse['storeProblems']): Diagnostic[] {
  return (problems?.warnings ?? []).map((text) => ({ ...storeWarning('broker', node, text), broker: node }));
}

export function pinnedLoadWarnings(node: number, pinned: DescribeLogDirsResponse['pinnedLoad']): Diagnostic[] {
  if (pinned == null) return [];
  const { what, advice } = pinnedLoadWarning(pinned.shard, pinned.recommendedShards);
  return [{ what: `On broker ${node}, ${what}.`, advice, broker: node, isAdvanceNotice: true }];
}

export async function brokerConditions(client: Client): Promise<Diagnostic[]> {
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  let ofControllers: Registered = {};
  const found = brokers.map(async ({ nodeId: node }) => {
    try {
      const response = await client.call(
        apiKey.DescribeLogDirs,
        { topics: [], includeCondition: true },
        { node, timeoutMs },
      );
      throwIfError(response.errorCode, 'DescribeLogDirs');
      if (response.controllerStoreWarnings ?? response.controllerExpiries) ofControllers = response;
      return [
        ...rejectedStoreWarnings(node, response.rejectedStores),
        ...storeProblemWarnings(node, response.storeProblems),
        ...conditionWarnings(node, response.condition),
        ...pinnedLoadWarnings(node, response.pinnedLoad),
      ];
    } catch (error) {
      if (!(error instanceof NoResponse)) throw error;
      return [notChecked(`the certificates and the replication of broker ${node}`, error.message)];
    }
  });
  const ofBrokers = (await Promise.all(found)).flat();
  return [
    ...ofBrokers,
    ...(await controllerWarnings((key, request) => client.call(key, request, { timeoutMs }), ofControllers)),
  ];
}

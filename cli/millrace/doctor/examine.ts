/** Follows the steps of a connecting client, and explains how to fix the first one that fails. */
import { isIP } from 'node:net';
import { type Address, addressText } from '#client/addresses.ts';
import type { KnownBroker } from '#client/broker.ts';
import { connect } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { describeMembers } from '#client/quorum.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import {
  conditionWarnings,
  controllerWarnings,
  pinnedLoadWarnings,
  rejectedStoreWarnings,
  storeProblemWarnings,
} from '#features/health/conditions.ts';
import { warningsOf } from '#features/health/corruption.ts';
import { directoryWarnings } from '#features/health/directories.ts';
import { quorumWarnings } from '#features/health/quorum.ts';
import { mirrorWarnings } from '#features/mirror/admin/warnings.ts';
import { advertisedListenerAdvice, diagnoseProbe, type PropertyLine } from './advice.ts';
import { kerberosAdvice } from './kerberos-advice.ts';
import { probe, probeTimeoutMs, resolveName, type SecuritySettings } from './probe.ts';

export interface Finding {
  readonly isGood: boolean;
  readonly what: string;
  /** Clients can connect, but the operator needs to act. */
  readonly isWarning?: true;
  /** The remedy. Set only for failures and warnings. */
  readonly advice?: string;
}

interface Member extends Address {
  readonly nodeId: number;
}

/** @param placeOf locates a node's properties file, if it is on this machine. */
export async function* examine(
  address: Address,
  placeOf: (nodeId: number) => PropertyLine | null,
  protection: SecuritySettings = {},
): AsyncGenerator<Finding, void, void> {
  const addresses = await resolveName(address.host);
  if (addresses !== null && isIP(address.host) === 0) yield good(`${address.host} is ${addresses.join(', ')}`);
  const reached = await probe(address, protection);
  if (reached.kind !== 'kafka') {
    yield bad(diagnoseProbe(address, reached));
    return;
  }
  const { broker } = reached;
  try {
    yield good(
      `${addressText(address)} accepts connections and speaks Kafka's protocol ${protection.tls === undefined ? 'in plain text' : 'over TLS'}`,
    );
    if (!broker.serves(apiKey.Metadata)) {
      yield bad({
        what: `${addressText(address)} is a controller's listener`,
        advice: 'Clients connect to a broker: use the port of `listeners` that is not in `controller.listener.names`.',
      });
      return;
    }
    yield* examineMembers(address, broker, placeOf, protection);
  } finally {
    await broker.connection.close();
  }
}

async function* examineMembers(
  address: Address,
  broker: KnownBroker,
  placeOf: (nodeId: number) => PropertyLine | null,
  protection: SecuritySettings,
): AsyncGenerator<Finding, void, void> {
  const response = await fetchMetadata(broker);
  if (response === null) {
    yield bad({
      what: `${addressText(address)} closes the connection on a request for cluster metadata`,
      advice:
        'The listener requires authentication: set `security.protocol=SASL_PLAINTEXT` (or SASL_SSL), `sasl.mechanism` and `sasl.jaas.config` in the client.',
    });
    return;
  }
  const { clusterId, members } = response;
  yield good(
    `cluster ${clusterId ?? '(without an id)'} has ${members.length} ${members.length === 1 ? 'broker' : 'brokers'}`,
  );
  const reachable: Member[] = [];
  for (const member of members) {
    const finding = await examineMember(address, member, clusterId, placeOf, protection);
    if (finding.isGood) reachable.push(member);
    yield finding;
  }
  yield* examineQuorum(address, broker);
  yield* examineControllerCertificates(broker);
  yield* examineMirrors(address, broker, protection);
  for (const member of reachable) yield* examineLogs(member, protection);
}

/** Reports corruption, full disks, stalled replicas and expiring certificates, if the caller may describe the cluster. */
async function* examineLogs(member: Member, protection: SecuritySettings): AsyncGenerator<Finding, void, void> {
  const reached = await probe(member, protection);
  if (reached.kind !== 'kafka') return;
  const { broker } = reached;
  try {
    if (!broker.serves(apiKey.DescribeLogDirs) || broker.versionOf(apiKey.DescribeLogDirs) < 2) return;
    const request = { topics: [], describeScrub: true as const };
    const { scrub } = await broker.call(apiKey.DescribeLogDirs, request, { timeoutMs: probeTimeoutMs });
    for (const warning of scrub ? warningsOf(member.nodeId, scrub) : [])
      yield { isGood: true, isWarning: true, ...warning };
    const ofCondition = { topics: [], includeCondition: true as const };
    const { condition, rejectedStores, storeProblems, pinnedLoad } = await broker.call(
      apiKey.DescribeLogDirs,
      ofCondition,
      {
        timeoutMs: probeTimeoutMs,
      },
    );
    const directories = await broker.call(apiKey.DescribeLogDirs, { topics: [] }, { timeoutMs: probeTimeoutMs });
    for (const { what, advice } of [
      ...directoryWarnings(member.nodeId, directories),
      ...rejectedStoreWarnings(member.nodeId, rejectedStores),
      ...storeProblemWarnings(member.nodeId, storeProblems),
      ...conditionWarnings(member.nodeId, condition),
      ...pinnedLoadWarnings(member.nodeId, pinnedLoad),
    ])
      yield { isGood: true, isWarning: true, what, advice };
  } catch (error) {
    if (!(error instanceof KafkaError) && !(error instanceof NoResponse)) throw error;
    const what = `the logs of broker ${member.nodeId} cannot be examined (${error.message})`;
    yield { isGood: true, isWarning: true, what, advice: 'Run `millrace scrub status`.' };
  } finally {
    await broker.connection.close();
  }
}

/** Reports on the mirrors that the caller may describe, if any. */
async function* examineMirrors(address: Address, broker: KnownBroker, protection: SecuritySettings) {
  if (!broker.serves(apiKey.DescribeLogDirs) || broker.versionOf(apiKey.DescribeLogDirs) < 2) return;
  try {
    const request = { topics: [], describeMirrors: true as const };
    const { mirrors } = await broker.call(apiKey.DescribeLogDirs, request, { timeoutMs: 2 * probeTimeoutMs });
    if (!mirrors?.mirrors.length) return;
    await using client = await connect({
      ...protection,
      bootstrap: addressText(address),
      callTimeoutMs: probeTimeoutMs,
    });
    const warnings = await mirrorWarnings(client);
    if (warnings.length === 0) yield good('no mirror has a failure');
    for (const warning of warnings) yield { isGood: true, isWarning: true, ...warning } as const;
  } catch (error) {
    if (!(error instanceof KafkaError) && !(error instanceof NoResponse)) throw error;
    const what = `the mirrors cannot be examined (${error.message})`;
    yield { isGood: true, isWarning: true, what, advice: 'Run `millrace mirror status`.' } as const;
  }
}

/** Only callers that may describe the cluster get this information. */
async function* examineQuorum(address: Address, broker: KnownBroker): AsyncGenerator<Finding, void, void> {
  if (!broker.serves(apiKey.DescribeQuorum)) return;
  try {
    const members = await describeMembers((key, request) => broker.call(key, request, { timeoutMs: probeTimeoutMs }));
    for (const warning of quorumWarnings(members, addressText(address))) {
      yield { isGood: true, isWarning: true, ...warning };
    }
  } catch (error) {
    if (!(error instanceof KafkaError) && !(error instanceof NoResponse)) throw error;
    const what = `the controllers cannot be examined (${error.message})`;
    yield {
      isGood: true,
      isWarning: true,
      what,
      advice: 'Run `millrace status` as a user who may describe the cluster.',
    };
  }
}

/** Every broker knows the certificates that controller-only nodes have registered. */
async function* examineControllerCertificates(broker: KnownBroker): AsyncGenerator<Finding, void, void> {
  if (!broker.serves(apiKey.DescribeLogDirs) || broker.versionOf(apiKey.DescribeLogDirs) < 2) return;
  const options = { timeoutMs: probeTimeoutMs };
  try {
    const response = await broker.call(apiKey.DescribeLogDirs, { topics: [], includeCondition: true }, options);
    const warnings = await controllerWarnings((key, request) => broker.call(key, request, options), response);
    for (const { what, advice } of warnings) yield { isGood: true, isWarning: true, what, advice };
  } catch (error) {
    if (!(error instanceof KafkaError) && !(error instanceof NoResponse)) throw error;
    const what = `the certificates of the controllers cannot be examined (${error.message})`;
    yield { isGood: true, isWarning: true, what, advice: 'Run `millrace status`.' };
  }
}

async function fetchMetadata(
  broker: KnownBroker,
): Promise<{ readonly clusterId: string | null; readonly members: readonly Member[] } | null> {
  try {
    const { clusterId, brokers } = await broker.call(apiKey.Metadata, { topics: [] }, { timeoutMs: probeTimeoutMs });
    return { clusterId, members: brokers.map(({ nodeId, host, port }) => ({ nodeId, host, port })) };
  } catch (error) {
    if (error instanceof NoResponse && error.reason === 'disconnected') return null;
    throw error;
  }
}

/** Clients connect to a broker's advertised address, regardless of their bootstrap address. */
async function examineMember(
  asked: Address,
  member: Member,
  clusterId: string | null,
  placeOf: (nodeId: number) => PropertyLine | null,
  protection: SecuritySettings,
): Promise<Finding> {
  const where = addressText(member);
  const reached = await probe(member, protection);
  const advice = advertisedListenerAdvice(asked, member, placeOf(member.nodeId));
  if (reached.kind !== 'kafka') {
    const { what } = diagnoseProbe(member, reached);
    return bad({
      what: `broker ${member.nodeId} tells clients to connect to ${where}, but ${what}`,
      advice: kerberosAdvice(what) ?? advice,
    });
  }
  const { broker } = reached;
  try {
    if (await hasIdentityMismatch(broker, member.nodeId, clusterId)) {
      return bad({
        what: `broker ${member.nodeId} tells clients to connect to ${where}, but another node responds there`,
        advice,
      });
    }
    return good(`broker ${member.nodeId} tells clients to connect to ${where}, and responds there`);
  } finally {
    await broker.connection.close();
  }
}

/** Brokers before 4.4 do not compare the ids in the request. */
async function hasIdentityMismatch(broker: KnownBroker, nodeId: number, clusterId: string | null): Promise<boolean> {
  const request = { clientSoftwareName: 'millrace-doctor', clientSoftwareVersion: '1', clusterId, nodeId };
  const firstVersionWithIds = 5;
  if (broker.versionOf(apiKey.ApiVersions) < firstVersionWithIds) return false;
  const response = await broker.call(apiKey.ApiVersions, request, { timeoutMs: probeTimeoutMs });
  return response.errorCode === errorCode.REBOOTSTRAP_REQUIRED;
}

const good = (what: string): Finding => ({ isGood: true, what });
const bad = ({ what, advice }: Diagnostic): Finding => ({ isGood: false, what, advice });

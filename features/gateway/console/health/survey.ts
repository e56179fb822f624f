/** Reads the health of a cluster. A part that cannot be read is reported as unknown, and does not fail the others. */

import type { Client } from '#client/client.ts';
import { mayDescribeCluster } from '#client/permitted.ts';
import { lostVoters, type QuorumMember } from '#engine/metadata/quorum-members.ts';
import { fullestTopics } from '../../../dead-letters/letters.ts';
import { checksFor } from '../../../health/checks.ts';
import { healthFacts, orUnknown } from '../../../health/facts.ts';
import type { PartitionCensus } from '../../../health/partitions.ts';
import { allGroups } from '../groups/all-groups.ts';
import { lagOf, partitionsOf } from '../groups/progress.ts';
import { isInternalTopic } from '../internal-topics.ts';
import { rangesOf } from '../ranges.ts';
import { certificateHealth, readConditions } from './conditions.ts';
import { findProblems } from './problems.ts';
import type { ControllerHealth, GroupHealth, HealthReport, PartitionHealth } from './report.ts';
import { denied, isUnknown } from './report.ts';

/** The groups and dead-letter topics that are listed by name. */
const maxListed = 5;

/** Throws KafkaError and NoResponse if no broker responds. */
export async function surveyHealth(client: Client, schemasTopic: string): Promise<HealthReport> {
  const atMs = Date.now();
  const mayDescribe = await mayDescribeCluster(client);
  const facts = healthFacts(client, { mayDescribe });
  const ofCluster = <Part>(read: () => Promise<Part>) => (mayDescribe ? orUnknown(read()) : denied);
  const [brokers, controllers, partitions, groups, deadLetters, conditions, problems] = await Promise.all([
    orUnknown(facts.brokers()),
    ofCluster(async () => controllersOf(await facts.members())),
    orUnknown(facts.partitions().then((census) => partitionHealth(census, schemasTopic))),
    orUnknown(groupsOf(client)),
    orUnknown(fullestTopics(client, maxListed)),
    ofCluster(() => readConditions(client)),
    findProblems(client, facts, checksFor('overview', schemasTopic), mayDescribe),
  ]);
  const certificates = isUnknown(conditions) ? conditions : certificateHealth(conditions, atMs);
  return { atMs, problems, brokers, controllers, partitions, groups, deadLetters, certificates };
}

function controllersOf(members: readonly QuorumMember[]): ControllerHealth[] {
  const lost = new Set(lostVoters(members).map(({ id }) => id));
  return members
    .filter(({ role }) => role !== 'observer')
    .map(({ id, role }) => ({ id, isActive: role === 'active', isLost: lost.has(id) }));
}

function partitionHealth(
  { topics, partitions, offline, underReplicated }: PartitionCensus,
  schemasTopic: string,
): PartitionHealth {
  const internalTopics = topics.filter(
    ({ name, isInternal }) => isInternal || isInternalTopic(name, schemasTopic),
  ).length;
  return { topics: topics.length - internalTopics, internalTopics, partitions, offline, underReplicated };
}

async function groupsOf(client: Client): Promise<GroupHealth> {
  const groups = await allGroups(client);
  const ranges = await rangesOf(client, groups.flatMap(partitionsOf));
  const known = groups.flatMap((group) => {
    const lag = lagOf(group, ranges);
    return lag === null ? [] : { group, lag };
  });
  const lagging = known
    .filter(({ lag }) => lag > 0)
    .sort((a, b) => b.lag - a.lag)
    .slice(0, maxListed)
    .map(({ group, lag }) => {
      const topics = [...new Set(partitionsOf(group).map(({ topic }) => topic))];
      return { name: group.name, state: group.state, lag, topics };
    });
  return { count: groups.length, lagging, unknownCount: groups.length - known.length };
}

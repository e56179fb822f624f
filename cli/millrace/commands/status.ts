import type { Command } from 'commander';
import { addressText } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { lostVoters, type QuorumMember } from '#engine/metadata/quorum-members.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { checksFor, withFacts } from '#features/health/checks.ts';
import { type HealthFacts, healthFacts, orUnknown } from '#features/health/facts.ts';
import { runChecks } from '#features/health/run-checks.ts';
import { describeTier } from '#features/health/tier.ts';
import type { Context, Row } from '../context.ts';
import { retiredNodeWarnings } from '../init/deployed.ts';
import { maintenanceLines } from './maintenance-status.ts';
import { withQuorum } from './quorum-status.ts';
import { printStrayLogs, strayLogsJson } from './stray-status.ts';
import { describeVersion, versionLines } from './version-status.ts';

export function addStatus(program: Command, context: Context): void {
  program
    .command('status')
    .description('show the nodes, the quorum and partition health')
    .option(
      '--check',
      'exit with 1 if a partition is unhealthy, or on any warning except an advance notice, such as a certificate that expires soon',
    )
    .action(async ({ check }: { check?: true }, command: Command) => {
      await withQuorum(context, command, async (client, { format, server, commandConfig }, members) => {
        const nodes = await describeNodes(client, members);
        const brokers = nodes.filter(({ broker }) => broker !== null).map(({ node }) => Number(node));
        const tier = await describeTier(client, brokers);
        const facts = healthFacts(client, { members, server });
        const { topics, ...counts } = await facts.partitions();
        const partitions = { topics: topics.length, ...counts };
        // Maintenance is read first, so that its parts time out before its check does, and are reported by name.
        const [maintenance, { warnings, hasProblem }, versions, strayLogs] = await Promise.all([
          facts.maintenance(),
          findWarnings(client, facts, commandConfig),
          Promise.all(brokers.map((node) => describeVersion(client, node))),
          orUnknown(facts.strayLogs()),
        ]);
        if (check && hasProblem) context.status = 1;
        if (format === 'json') {
          const status = {
            nodes,
            partitions,
            ...(tier.rows.length > 0 && { tier: tier.rows }),
            ...maintenance.facts,
            versions,
            strayLogs: strayLogsJson(strayLogs),
            warnings: warnings.map(({ what, advice }) => ({ what, advice })),
          };
          context.say(JSON.stringify(status, null, 2));
          return;
        }
        context.print(nodes, format);
        context.say('');
        context.print([partitions], format);
        if (tier.rows.length > 0) {
          context.say('');
          context.print(tier.rows, format);
        }
        printStrayLogs(strayLogs, context);
        for (const line of ['', ...versionLines(versions)]) context.say(line);
        for (const line of maintenanceLines(maintenance.facts)) context.say(`\n${line}`);
        for (const { what, advice } of warnings) {
          context.say(`\n${context.style('yellow', 'warning')}  ${what}\n${advice}`);
        }
      });
    });
}

async function findWarnings(client: Client, facts: HealthFacts, commandConfig: string | undefined) {
  const checks = checksFor('status');
  checks.push({
    subject: 'for retired nodes',
    run: () => retiredNodeWarnings(client, commandConfig),
    mayBeUnknown: true,
  });
  const found = await Promise.all(checks.map((check) => runChecks(client, [withFacts(check, facts)])));
  return {
    warnings: found.filter((_, at) => !checks[at].isTabulated).flat(),
    hasProblem: found.flat().some(({ isAdvanceNotice }) => !isAdvanceNotice),
  };
}

async function describeNodes(client: Client, members: readonly QuorumMember[]): Promise<Row[]> {
  const cluster = await client.call(apiKey.DescribeCluster, {});
  throwIfError(cluster.errorCode, 'DescribeCluster', cluster.errorMessage);
  const voters = new Map(members.filter(({ role }) => role !== 'observer').map(({ id, role }) => [id, role]));
  for (const { id, isReplaced } of lostVoters(members)) if (isReplaced) voters.set(id, 'observer');
  const brokers = new Map(cluster.brokers.map((broker) => [broker.brokerId, broker]));
  const ids = [...new Set([...brokers.keys(), ...voters.keys()])].sort((a, b) => a - b);
  return ids.map((id) => {
    const broker = brokers.get(id);
    const address = broker === undefined ? null : addressText(broker);
    return { node: id, broker: address, rack: broker?.rack ?? null, controller: voters.get(id) ?? null };
  });
}

/** `millrace mirror check`: the dry run. It is a client of both clusters, and changes neither. */
import type { Command } from 'commander';
import { isError } from '#client/call-leaders.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { countText } from '#features/common/text/count-text.ts';
import { abbreviateList } from '#features/common/text/names-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { checkAcls, checkGroups, checkQuotas, checkUsers } from '#features/mirror/setup/check/access.ts';
import { checkDestination, checkSource } from '#features/mirror/setup/check/clusters.ts';
import { type CheckFinding, type DryRun, finding, type MirrorCheck } from '#features/mirror/setup/check/findings.ts';
import { checkReading, checkSize } from '#features/mirror/setup/check/records.ts';
import { checkSchemas } from '#features/mirror/setup/check/schemas.ts';
import { checkSelection } from '#features/mirror/setup/check/topics.ts';
import { connectSource } from '#features/mirror/setup/source.ts';
import { topicSelection } from '#features/mirror/sync/selection.ts';
import type { Context } from '../context.ts';
import { newMirrorOf } from './flags.ts';
import { MirrorOutput } from './report.ts';

const checks: Readonly<Record<string, MirrorCheck>> = {
  source: checkSource,
  destination: checkDestination,
  topics: checkSelection,
  permissions: checkReading,
  size: checkSize,
  groups: checkGroups,
  acls: checkAcls,
  users: checkUsers,
  quotas: checkQuotas,
  schemas: checkSchemas,
};

const colors = { ok: 'green', warning: 'yellow', blocker: 'red', unknown: 'yellow' } as const;

export async function check(command: Command, context: Context): Promise<void> {
  const report = new MirrorOutput(command, context);
  const { options, properties } = await newMirrorOf(command, context);
  await context.withClient(command, async (own, { format }) => {
    await using source = await connectSource(own, options.bootstrapServers, properties);
    const isSelected = topicSelection(options);
    const topics = (await source.client.admin.allTopics()).filter(({ name }) => isSelected(name));
    const dryRun = { own, ownBrokers: await own.admin.nodes(), source, options, properties, topics };
    const findings: (CheckFinding & { subject: string })[] = [];
    for (const subject of Object.keys(checks)) {
      for await (const found of findingsOf(subject, dryRun)) {
        const { level, text, names } = found;
        findings.push({ subject, ...found });
        const line = printable(
          `${subject.padEnd(11)}  ${text}${names.length === 0 ? '' : `: ${abbreviateList(names)}`}`,
        );
        if (format === 'table') context.say(`${context.style(colors[level], level.padEnd(7))}  ${line}`);
      }
    }
    report.result(findings);
    const blockerCount = findings.filter(({ level }) => level === 'blocker').length;
    report.say('');
    report.say('Transactional IDs, delegation tokens, and broker configs are never copied.');
    report.say(
      'Producers must restart at the cutover: one that is redirected by DNS or a proxy can write a batch twice.',
    );
    report.say(blockerCount === 0 ? 'No blocker was found.' : `Found ${countText(blockerCount, 'blocker')}.`);
    if (blockerCount > 0) context.status = 1;
  });
}

/** Anything that cannot be read is reported as unknown, never as absent. */
async function* findingsOf(subject: string, dryRun: DryRun): AsyncIterable<CheckFinding> {
  try {
    yield* checks[subject]!(dryRun);
  } catch (error) {
    if (!isError(error)) throw error;
    const code = error instanceof KafkaError ? error.code : undefined;
    const isNeeded = subject === 'acls' && dryRun.options.copiesAcls;
    if (code === errorCode.UNSUPPORTED_VERSION) yield finding('unknown', `The API is missing (${error.message}).`);
    else if (code !== errorCode.CLUSTER_AUTHORIZATION_FAILED) yield finding('unknown', error.message);
    else yield finding(isNeeded ? 'blocker' : 'unknown', `A permission on the cluster is missing (${error.message})`);
  }
}

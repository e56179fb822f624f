/** `millrace mirror promote` */
import type { Command } from 'commander';
import { type MirrorDefinition, mirrorLevel } from '#engine/base/mirror.ts';
import { anyOf, hasOwnRetention } from '#engine/base/mirror-selection.ts';
import type { Waivers } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { exactDurationText } from '#features/common/text/units.ts';
import { surveyBrokers } from '#features/mirror/admin/brokers.ts';
import { requireCurrentLevel } from '#features/mirror/admin/definitions.ts';
import { type VerifiedPromotion, verifyPromotion } from '#features/mirror/admin/promotion.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';
import { Cutover } from './cutover.ts';
import { timeText, truncateLines } from './report.ts';

interface PromoteFlags {
  readonly fence?: true;
  readonly quietPeriod?: number;
  readonly waiveTopics?: readonly string[];
  readonly waiveGroups?: readonly string[];
  readonly waiveLogStart?: readonly string[];
}

const fenceNote = (name: string): string =>
  `The fence stays: the source denies Write on these topics to User:*. \`millrace mirror unfence ${name}\` removes it.`;

export async function promote(command: Command, context: Context): Promise<void> {
  const {
    fence,
    quietPeriod = 2000,
    waiveTopics = [],
    waiveGroups = [],
    waiveLogStart = [],
  } = command.opts<PromoteFlags>();
  const waived = { topics: waiveTopics, groups: waiveGroups, logStarts: waiveLogStart };
  await context.withClient(command, async (client) => {
    const cutover = new Cutover(client, command, context, 'promote');
    const { name, report, patterns } = cutover;
    const status = await cutover.begin();
    if (Object.values(waived).flat().length > 0) await requireCurrentLevel(client, status.definition, 'a waiver');
    const { node, error, level = 1 } = (await surveyBrokers(client))[0]!;
    if (error === null && level < mirrorLevel)
      report.note(`warning: broker ${node} runs an older release, which verifies only end offsets`);
    using signals = new CommandSignals();
    const request = { mirror: name, fencesProducers: fence === true, quietMs: quietPeriod, topics: patterns, waived };
    let verified = null as VerifiedPromotion | null;
    let exceptions: string[] = [];
    const verify = async (definition: MirrorDefinition) => {
      verified = await verifyPromotion(client, request, cutover.waiting(signals));
      if (signals.signal.aborted) throw promotionError(name, 'the command was interrupted', []);
      if (verified !== null && verified.blockers.length > 0) {
        const reason = verified.isFatal ? 'waiting cannot help' : `${exactDurationText(report.timeoutMs)} have passed`;
        throw promotionError(name, reason, verified.blockers);
      }
      exceptions = waivedChecks(definition, verified?.topics ?? [], waived);
      return verified?.topics ?? status.topics.map(({ topic }) => topic);
    };
    try {
      await cutover.stop(verify);
    } catch (error) {
      if (fence) report.note(`If producers were fenced already: ${fenceNote(name)}`);
      throw error;
    }
    const result = await cutover.open(signals);
    const { groupCount = null, skipped = [], topics = result.opened } = verified ?? {};
    const unverified = [...new Set(result.opened).difference(new Set(topics))];
    if (unverified.length > 0) {
      exceptions.push(`topics that the source created during the cutover: ${namesText(unverified)}`);
      context.status = 1;
    }
    report.result({ name, ...result, groupCount, skipped, exceptions });
    if (groupCount === null) report.say(`${cutover.stoppedText}, so the source was not verified again.`);
    else {
      const what = `records${patterns === undefined ? '' : ` of ${namesText(topics)}`} and the offsets of ${countText(groupCount, 'group')}`;
      report.say(exceptions.length === 0 ? `All ${what} are here.` : `The ${what} are here, except for:`);
      report.list(exceptions);
    }
    if (skipped.length > 0) report.say('Skipped:');
    report.list(skipped);
    cutover.show(result);
    if (fence && groupCount !== null) report.say(fenceNote(name));
  });
}

/** Lists the checks that the operator has waived. */
function waivedChecks(definition: MirrorDefinition, topics: readonly string[], waived: Waivers): string[] {
  const named = (what: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${what}: ${names.join(', ')}`];
  return [
    ...named('waived topics', waived.topics),
    ...named('waived groups', waived.groups),
    ...named('the oldest records of', waived.logStarts),
    ...named('excluded topics', topics.filter(anyOf(definition.topicsExclude))),
    ...(definition.startTimeMs ? [`records from before ${timeText(definition.startTimeMs)}`] : []),
    ...(hasOwnRetention(definition) ? ["records that this cluster's own retention has deleted"] : []),
  ];
}

function promotionError(name: string, reason: string, blockers: readonly string[]): CommandError {
  const lines = truncateLines(blockers).map((blocker) => `\n  ${printable(blocker)}`);
  return new CommandError(`Mirror ${name} was not promoted, and is unchanged: ${reason}.${lines.join('')}`);
}

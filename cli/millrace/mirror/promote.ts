/** `millrace mirror promote` */
import type { Command } from 'commander';
import type { Client } from '#client/client.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { anyOf, hasOwnRetention, type Selection } from '#engine/base/mirror-selection.ts';
import type { PromotionRequest, Waivers } from '#engine/protocol/mirror-report.ts';
import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { namesText } from '#features/common/text/names-text.ts';
import { printable } from '#features/common/text/printable.ts';
import { exactDurationText } from '#features/common/text/units.ts';
import { nextStep } from '#features/mirror/admin/next-step.ts';
import { fencedProblems } from '#features/mirror/admin/problems.ts';
import { fenceMovedTopics, type VerifiedPromotion, verifyPromotion } from '#features/mirror/admin/promotion.ts';
import { type MirrorStatus, readMirrorStatus } from '#features/mirror/admin/status.ts';
import { unknownName } from '#features/mirror/admin/stopping.ts';
import { untilWatched, unwatchedReason, watchedTopics } from '#features/mirror/admin/watch.ts';
import { PromotionScope } from '#features/mirror/sync/promotion-scope.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';
import { Cutover } from './cutover.ts';
import { timeText, truncateLines } from './report.ts';

interface PromoteFlags {
  readonly fence?: true;
  readonly waiveHidden?: true;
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
    waiveHidden,
    quietPeriod = 2000,
    waiveTopics = [],
    waiveGroups = [],
    waiveLogStart = [],
  } = command.opts<PromoteFlags>();
  const waived = { topics: waiveTopics, groups: waiveGroups, logStarts: waiveLogStart };
  await context.withClient(command, async (client) => {
    const cutover = new Cutover(client, command, context, 'promote');
    const { name, report, patterns } = cutover;
    const status = await begin(cutover, waived);
    using signals = new CommandSignals();
    const checks = { quietMs: quietPeriod, waived, refusesHidden: waiveHidden !== true };
    const request = { mirror: name, fencesProducers: fence === true, topics: patterns, ...checks };
    let verified = null as VerifiedPromotion | null;
    let exceptions: string[] = [];
    const verify = async (definition: MirrorDefinition) => {
      verified = await verifyPromotion(client, request, cutover.waiting(signals));
      if (signals.signal.aborted) throw new NotPromoted('the command was interrupted', []);
      if (verified !== null && verified.blockers.length > 0) {
        const reason = verified.isFatal ? 'waiting cannot help' : `${exactDurationText(report.timeoutMs)} have passed`;
        throw new NotPromoted(reason, verified.blockers);
      }
      exceptions = waivedChecks(definition, verified?.topics ?? [], waived, cutover.includes);
      return verified?.topics ?? status.topics.map(({ topic }) => topic);
    };
    await cutover.stop(verify, waived).catch(async (error: unknown) => {
      throw await explained(client, cutover, error, fence === true);
    });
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
    if (fence && groupCount === null) await fenceMovedTopics(client, request, cutover.waiting(signals));
    if (fence) report.say(fenceNote(name));
    if (groupCount === null) await requireNoActivity(client, request);
    const after = patterns === undefined ? null : await readMirrorStatus(client, name);
    if (after?.locations.awaitedTopics.length) report.say(`Next: ${nextStep(after)}`);
  });
}

async function begin(cutover: Cutover, waived: Waivers): Promise<MirrorStatus> {
  const status = await cutover.begin();
  const { name, definition, locations, coordinator } = status;
  if (locations.groups === null && watchedTopics(status).length > 0)
    cutover.report.note(
      `warning: broker ${coordinator} does not report on the groups of topics that were cut over earlier`,
    );
  // Otherwise the coordinator checks the names, because it also knows what the source has added just now.
  if (!cutover.isStopped(definition) || locations.groups === null) return status;
  const topics = [...Object.values(locations.topics).flat(), ...(definition.waivedTopics ?? [])];
  const groups = [...Object.values(locations.groups).flat(), ...(definition.waivedGroups ?? [])];
  const unknown =
    unknownName(name, 'topic', [...waived.topics, ...waived.logStarts], topics) ??
    unknownName(name, 'group', waived.groups, groups);
  if (unknown !== null) throw new CommandError(unknown);
  return status;
}

/** A repeated promotion verifies nothing itself, but must not pass over what the coordinator has seen. */
async function requireNoActivity(client: Client, request: PromotionRequest): Promise<void> {
  const { mirror: name, waived } = request;
  const scope = new PromotionScope(request);
  let status = await readMirrorStatus(client, name);
  // The source of a stopped mirror may be lost, and its definition takes no more waivers.
  const isStopped = status.definition.state === 'STOPPED';
  const watched = watchedTopics(status).filter(scope.includes);
  if (!isStopped && watched.length > 0) {
    status = await untilWatched(client, name);
    const reason = unwatchedReason(status);
    if (reason !== null)
      throw new CommandError(`It is unknown whether the source is still used for ${namesText(watched)}: ${reason}`);
  }
  const found = (status.sync ?? [])
    .flatMap(({ activity = [] }) => activity)
    .filter((each) => (isStopped ? scope.includes(each.topic) : scope.needs(each)));
  if (found.length === 0) return;
  const hasWaivers = isStopped && Object.values(waived ?? {}).flat().length > 0;
  const lines = found.map(({ message }) => message);
  throw new CommandError(
    `The source of mirror ${name} differs after the cutover${hasWaivers ? ', and a stopped mirror takes no more waivers' : ''}.${indented(lines)}`,
  );
}

/** Lists the checks that the operator has waived. */
function waivedChecks(
  definition: MirrorDefinition,
  topics: readonly string[],
  waived: Waivers,
  includes: Selection,
): string[] {
  const withEarlier = (names: readonly string[], earlier: readonly string[] = []) => [
    ...new Set([...names, ...earlier]),
  ];
  const named = (what: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${what}: ${names.join(', ')}`];
  return [
    ...named('waived topics', withEarlier(waived.topics, definition.waivedTopics?.filter(includes))),
    ...named('waived groups', withEarlier(waived.groups, definition.waivedGroups)),
    ...named('the oldest records of', waived.logStarts),
    ...named('excluded topics', topics.filter(anyOf(definition.topicsExclude))),
    ...(definition.startTimeMs ? [`records from before ${timeText(definition.startTimeMs)}`] : []),
    ...(hasOwnRetention(definition) ? ["records that this cluster's own retention has deleted"] : []),
  ];
}

const indented = (lines: readonly string[]): string =>
  truncateLines([...new Set(lines)])
    .map((line) => `\n  ${printable(line)}`)
    .join('');

class NotPromoted extends Error {
  constructor(reason: string, blockers: readonly string[]) {
    super(`${reason}.${indented(blockers)}`);
  }
}

/** Says whether a failed promotion has left the source fenced, and returns the error for the user. */
async function explained(client: Client, { name, report }: Cutover, error: unknown, fences: boolean): Promise<unknown> {
  const problems = await readMirrorStatus(client, name).then(
    (status) => (status.sync === null && fences ? null : fencedProblems(status)),
    (cause: Error) => (fences ? void report.note(`warning: the mirror's status cannot be read: ${cause.message}`) : []),
  );
  if (!problems)
    report.note(
      `Both clusters may refuse writes now. \`millrace mirror unfence ${name}\` removes any fence at the source.`,
    );
  for (const { what, advice } of problems ?? []) report.note(`${what} ${advice}`);
  if (!(error instanceof NotPromoted)) return error;
  const effect = problems?.length === 0 ? 'is unchanged' : 'keeps running';
  return new CommandError(`Mirror ${name} was not promoted, and ${effect}: ${error.message}`);
}

/** The command line of `kafka-streams-groups.sh`. */

import { commandConfig, requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram, requireOneAction } from '../../kit/option-program.ts';
import { resetScenarios, scenarioOptions } from '../consumer-groups/options.ts';
import { checkDescribe, optionError, rejectUnavailable, requireAny } from '../share-groups/options.ts';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
const views = ['members', 'offsets', 'state', 'topology'];
const groups = ['group', 'all-groups'];

const program: OptionProgram = {
  summary: 'List, describe and delete streams groups, and change their offsets.',
  options: [
    requiredBootstrapServer,
    { name: 'list', help: 'List the streams groups.' },
    { name: 'describe', help: 'Show the lag of groups, or what --members, --state or --topology asks for.' },
    { name: 'delete', help: 'Delete streams groups that have no members.' },
    { name: 'delete-offsets', help: 'Delete the offsets that a group without members has for input topics.' },
    {
      name: 'reset-offsets',
      help: 'Set the offsets of groups without members. Takes --dry-run or --execute, --input-topic or --all-input-topics, and one way to find the new offsets.',
    },
    { name: 'group', value: 'id', help: 'The application.id; may be given several times.' },
    { name: 'all-groups', help: 'All streams groups.' },
    {
      name: 'input-topic',
      value: 'topic',
      help: 'A topic that the application reads, or topic:0,1,2 for some partitions.',
    },
    { name: 'all-input-topics', help: 'All input topics for which the group has offsets.' },
    { name: 'delete-internal-topic', value: 'topic', help: 'With --reset-offsets --execute: delete this topic too.' },
    {
      name: 'delete-all-internal-topics',
      help: 'With --delete, or --reset-offsets --execute: delete changelogs and repartition topics too.',
    },
    { name: 'offsets', help: 'With --describe: the lag, which is the default.' },
    { name: 'members', help: 'With --describe: the members and their tasks.' },
    { name: 'topology', help: 'With --describe: the processors and stores, if the broker keeps descriptions.' },
    {
      name: 'state',
      value: 'states',
      isValueOptional: true,
      help: 'With --describe: state and coordinator. With --list: the states, or only groups in the given states, such as stable,notready.',
    },
    { name: 'verbose', help: 'With --describe: offsets, epochs and targets too.' },
    ...scenarioOptions,
    { name: 'timeout', value: 'ms', help: 'The timeout for each call; 30000 by default.' },
    commandConfig,
  ],
};

export interface StreamsGroupsOptions {
  readonly action: (typeof actions)[number];
  readonly parsed: ParsedOptions;
}

/** Throws CommandError and TextRequested. */
export function parseStreamsGroupsOptions(parameters: readonly string[]): StreamsGroupsOptions {
  const parsed = parseOptionProgram(program, parameters);
  rejectUnavailable(parsed, ['topology']);
  requireOptions(parsed, 'bootstrap-server');
  const hasTopics = parsed.has('input-topic') || parsed.has('all-input-topics');
  if (parsed.has('describe')) checkDescribe(parsed, views);
  if (parsed.has('delete')) requireAny(parsed, 'delete', groups);
  if (parsed.has('delete') && hasTopics)
    throw new OptionError('Kafka Streams does not support topic-specific offset deletion from a streams group.');
  if (parsed.has('delete-offsets')) checkDeleteOffsets(parsed.values('group'), hasTopics);
  if (parsed.has('reset-offsets')) checkReset(parsed);
  checkInternalTopics(parsed);
  if (!parsed.has('reset-offsets') && (parsed.has('dry-run') || parsed.has('execute')))
    throw new OptionError('Only Option [reset-offsets] accepts [execute] or [dry-run]');
  rejectConflictingOptions(parsed, 'group', ['all-groups', 'list']);
  rejectConflictingOptions(parsed, 'input-topic', ['list', 'describe', 'delete']);
  const text = '--list, --describe, --delete, --reset-offsets, or --delete-offsets.';
  return { action: requireOneAction(parsed, actions, text), parsed };
}

function checkDeleteOffsets(named: readonly string[], hasTopics: boolean): void {
  if (named.length === 0 || !hasTopics)
    throw optionError(
      'delete-offsets',
      'takes the [group] and one of these options: [all-input-topics], [input-topic]',
    );
  if (named.length > 1)
    throw optionError('delete-offsets', `supports only one [group] at a time, but found: [${named.join(', ')}]`);
}

function checkReset(parsed: ParsedOptions): void {
  if (parsed.has('dry-run') === parsed.has('execute')) {
    const text = parsed.has('execute') ? 'only accepts one of [execute] and' : 'takes the option: [execute] or';
    throw optionError('reset-offsets', `${text} [dry-run]`);
  }
  requireAny(parsed, 'reset-offsets', groups);
  for (const [index, name] of resetScenarios.entries())
    rejectConflictingOptions(parsed, name, resetScenarios.slice(index + 1));
}

function checkInternalTopics(parsed: ParsedOptions): void {
  const all = 'delete-all-internal-topics';
  if (parsed.has(all)) {
    requireAny(parsed, all, ['delete', 'reset-offsets']);
    if (parsed.has('dry-run')) throw optionError(all, 'takes [execute] when [reset-offsets] is used.');
  } else if (parsed.has('delete-internal-topic') && !(parsed.has('reset-offsets') && parsed.has('execute')))
    throw optionError('delete-internal-topic', 'takes [reset-offsets] when [execute] is used.');
}

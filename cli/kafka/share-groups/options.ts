/** The command line of `kafka-share-groups.sh`. */
import { commandConfig, requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram, requireOneAction } from '../../kit/option-program.ts';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;
const scopes = ['topic', 'all-topics', 'from-file'];
const scenarios = ['to-offset', 'to-datetime', 'to-earliest', 'to-latest', 'to-current', 'from-file'];

const program: OptionProgram = {
  summary: 'List, describe and delete share groups, and reset their start offsets.',
  options: [
    requiredBootstrapServer,
    { name: 'list', help: 'List the share groups.' },
    { name: 'describe', help: 'Show start offsets and lag of groups, or what --members or --state asks for.' },
    { name: 'delete', help: 'Delete share groups that have no members.' },
    { name: 'delete-offsets', help: "Delete an empty group's offsets for the given topics." },
    {
      name: 'reset-offsets',
      help: 'Reset the start offsets of an empty group, which discards its delivery state. Takes --dry-run or --execute, --topic or --all-topics, and one of the options --to-…; or --from-file.',
    },
    { name: 'group', value: 'id', help: 'The share group; --describe and --delete take several.' },
    { name: 'all-groups', help: 'All share groups.' },
    { name: 'topic', value: 'topic', help: 'A topic; for --reset-offsets also some partitions, as topic:0,1,2.' },
    { name: 'all-topics', help: 'All topics for which the group has offsets.' },
    { name: 'offsets', help: 'With --describe: start offsets and lag, which is the default.' },
    { name: 'members', help: 'With --describe: the members and their partitions.' },
    {
      name: 'state',
      value: 'states',
      isValueOptional: true,
      help:
        'With --describe: state and coordinator. With --list: the states, or only groups in the given states: ' +
        'stable,empty,dead.',
    },
    { name: 'verbose', help: 'With --describe: epochs too.' },
    { name: 'dry-run', help: 'Show the new start offsets and change nothing.' },
    { name: 'execute', help: 'Set the new start offsets.' },
    { name: 'export', help: 'Print the new start offsets as CSV, for --from-file.' },
    { name: 'to-earliest', help: 'Begin at the first record.' },
    { name: 'to-latest', help: 'Begin at the end.' },
    { name: 'to-current', help: 'Begin at the current start offset.' },
    { name: 'to-offset', value: 'offset', help: 'Begin at this offset.' },
    { name: 'to-datetime', value: 'time', help: 'Begin at the first record since YYYY-MM-DDThh:mm:ss.sss.' },
    { name: 'from-file', value: 'file', help: 'Begin at the offsets in a CSV file, as --export prints them.' },
    { name: 'timeout', value: 'ms', help: 'The timeout for each call; 30000 by default.' },
    commandConfig,
  ],
};

export interface ShareGroupsOptions {
  readonly action: (typeof actions)[number];
  readonly parsed: ParsedOptions;
}

/** Throws CommandError and TextRequested. */
export function parseShareGroupsOptions(parameters: readonly string[]): ShareGroupsOptions {
  const parsed = parseOptionProgram(program, parameters);
  rejectUnavailable(parsed);
  requireOptions(parsed, 'bootstrap-server');
  if (parsed.has('describe')) checkDescribe(parsed);
  if (parsed.has('delete')) checkDelete(parsed);
  if (parsed.has('delete-offsets') && !(parsed.has('group') && parsed.has('topic'))) {
    throw optionError('delete-offsets', 'takes the following options: [group], [topic]');
  }
  if (parsed.has('reset-offsets')) checkReset(parsed);
  rejectConflictingOptions(parsed, 'group', ['all-groups', 'list']);
  rejectConflictingOptions(parsed, 'topic', ['list', 'describe', 'delete']);
  const text = `${actions.map((name) => `--${name}`).join(', ')}.`;
  return { action: requireOneAction(parsed, actions, text), parsed };
}

export function optionError(action: string, text: string): OptionError {
  return new OptionError(`Option [${action}] ${text}`);
}

export function rejectUnavailable(parsed: ParsedOptions, more: readonly string[] = []): void {
  if (parsed.has('describe')) return;
  const given = ['members', 'offsets', 'verbose', ...more, ...(parsed.has('list') ? [] : ['state'])].filter((name) =>
    parsed.has(name),
  );
  if (given.length === 0) return;
  throw new OptionError(
    `Option(s) [${given.sort().join(', ')}] are unavailable given other options on the command line`,
  );
}

export function requireAny(parsed: ParsedOptions, action: string, names: readonly string[]): void {
  if (names.some((name) => parsed.has(name))) return;
  const shown = names.toSorted().map((name) => `[${name}]`);
  throw optionError(action, `takes one of these options: ${shown.join(', ')}`);
}

export function checkDescribe(parsed: ParsedOptions, views = ['members', 'offsets', 'state']): void {
  requireAny(parsed, 'describe', ['group', 'all-groups']);
  if (views.filter((name) => parsed.has(name)).length > 1) {
    throw optionError('describe', `takes at most one of these options: [${views.join('], [')}]`);
  }
  if (parsed.value('state') !== undefined) throw optionError('describe', 'does not take a value for [state]');
}

function checkDelete(parsed: ParsedOptions): void {
  const count = ['group', 'all-groups'].filter((name) => parsed.has(name)).length;
  if (count === 0) throw optionError('delete', 'takes the options [group] or [all-groups].');
  if (count === 2) throw optionError('delete', 'takes either [group] or [all-groups], not both.');
  if (parsed.has('topic') || parsed.has('all-topics')) {
    throw optionError('delete', 'does not take the options [topic] or [all-topics].');
  }
}

function checkReset(parsed: ParsedOptions): void {
  const count = ['dry-run', 'execute'].filter((name) => parsed.has(name)).length;
  if (count === 2) throw optionError('reset-offsets', 'only accepts one of [execute] and [dry-run]');
  if (count === 0) throw optionError('reset-offsets', 'takes the option: [execute] or [dry-run]');
  if (!parsed.has('group')) throw optionError('reset-offsets', 'takes the option: [group]');
  for (const names of [scopes, scenarios]) {
    requireAny(parsed, 'reset-offsets', names);
    for (const [index, name] of names.entries()) rejectConflictingOptions(parsed, name, names.slice(index + 1));
  }
}

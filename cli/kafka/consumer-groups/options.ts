/** The command line of `kafka-consumer-groups.sh`. */
import { bootstrapServer, commandConfig } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram, requireOneAction } from '../../kit/option-program.ts';

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets', 'validate-regex'] as const;
export type GroupAction = (typeof actions)[number];

/** Listed in the order in which Apache Kafka's command checks them for conflicts. */
export const resetScenarios = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'to-current',
  'shift-by',
  'from-file',
] as const;

/** The options of `--reset-offsets`. */
export const scenarioOptions: OptionProgram['options'] = [
  { name: 'dry-run', help: 'With --reset-offsets: show the new offsets and change nothing.' },
  { name: 'execute', help: 'With --reset-offsets: set the new offsets.' },
  { name: 'export', help: 'With --reset-offsets: print the new offsets as CSV, for --from-file.' },
  { name: 'to-earliest', help: 'Reset to the earliest offset.' },
  { name: 'to-latest', help: 'Reset to the latest offset.' },
  { name: 'to-current', help: 'Reset to the current offset.' },
  { name: 'to-offset', value: 'offset', help: 'Reset to this offset.' },
  { name: 'shift-by', value: 'count', help: 'Shift offsets by this amount, which may be negative.' },
  {
    name: 'to-datetime',
    value: 'time',
    help: 'Reset to the first record since YYYY-MM-DDThh:mm:ss.sss, in UTC unless a zone follows.',
  },
  { name: 'by-duration', value: 'duration', help: 'Reset to the first record of the last PnDTnHnMnS.' },
  { name: 'from-file', value: 'file', help: 'Reset to the offsets in a CSV file, as --export prints them.' },
];

const program: OptionProgram = {
  summary: 'List, describe and delete consumer groups, and change their offsets.',
  options: [
    bootstrapServer,
    commandConfig,
    { name: 'list', help: 'List the groups.' },
    { name: 'describe', help: 'Show offsets and lag of groups, or what --members or --state asks for.' },
    { name: 'delete', help: 'Delete groups that have no members.' },
    { name: 'delete-offsets', help: 'Delete the offsets that a group has for topics.' },
    {
      name: 'reset-offsets',
      help: 'Set the offsets of groups without members. Takes --topic or --all-topics and one of --to-earliest, --to-latest, --to-offset, --to-datetime, --by-duration, --shift-by, --to-current and --from-file. Only shows the outcome unless --execute is given.',
    },
    { name: 'group', value: 'id', help: 'The group; may be given several times.' },
    { name: 'all-groups', help: 'All groups.' },
    {
      name: 'topic',
      value: 'topic',
      help: 'A topic, or some of its partitions as topic:0,1,2; may be given several times.',
    },
    { name: 'all-topics', help: 'All topics for which the group has offsets.' },
    { name: 'offsets', help: 'With --describe: offsets and lag, which is the default.' },
    { name: 'members', help: 'With --describe: the members.' },
    {
      name: 'state',
      value: 'states',
      isValueOptional: true,
      help: 'With --describe: state and coordinator. With --list: show the states, or only groups in the given states, such as stable,empty.',
    },
    {
      name: 'type',
      value: 'types',
      isValueOptional: true,
      help: 'With --list: show the types, or only groups of the given types: classic,consumer.',
    },
    { name: 'verbose', help: 'With --describe: more columns.' },
    { name: 'timeout', value: 'ms', help: 'The timeout for each call.' },
    ...scenarioOptions,
    {
      name: 'validate-regex',
      value: 'pattern',
      help: 'Check whether this regular expression is valid for a subscription.',
    },
  ],
};

export interface GroupsOptions {
  readonly action: GroupAction;
  readonly parsed: ParsedOptions;
}

/** `warn` writes to standard error. Throws CommandError and TextRequested. */
export function parseGroupsOptions(parameters: readonly string[], warn: (line: string) => void): GroupsOptions {
  const parsed = parseOptionProgram(program, parameters);
  if (!parsed.has('validate-regex')) requireOptions(parsed, 'bootstrap-server');
  if (parsed.has('describe')) checkDescribe(parsed);
  if (parsed.has('delete')) checkDelete(parsed);
  if (parsed.has('delete-offsets') && !(parsed.has('group') && parsed.has('topic'))) {
    throw new OptionError('Option [delete-offsets] takes the following options: [group], [topic]');
  }
  if (parsed.has('reset-offsets')) checkReset(parsed, warn);
  rejectConflictingOptions(parsed, 'group', ['all-groups']);
  rejectConflictingOptions(parsed, 'group', ['list']);
  rejectConflictingOptions(parsed, 'topic', ['list', 'describe']);
  return { action: requireOneAction(parsed, actions), parsed };
}

function requireGroups(parsed: ParsedOptions, action: GroupAction): void {
  if (parsed.has('group') || parsed.has('all-groups')) return;
  throw new OptionError(`Option [${action}] takes one of these options: [group], [all-groups]`);
}

function checkDescribe(parsed: ParsedOptions): void {
  requireGroups(parsed, 'describe');
  if (['members', 'offsets', 'state'].filter((name) => parsed.has(name)).length > 1) {
    throw new OptionError('Option [describe] takes at most one of these options: [members], [offsets], [state]');
  }
  if (parsed.value('state') !== undefined) throw new OptionError('Option [describe] does not take a value for [state]');
}

function checkDelete(parsed: ParsedOptions): void {
  requireGroups(parsed, 'delete');
  if (!parsed.has('topic')) return;
  throw new OptionError('The consumer does not support topic-specific offset deletion from a consumer group.');
}

function checkReset(parsed: ParsedOptions, warn: (line: string) => void): void {
  if (parsed.has('dry-run') && parsed.has('execute')) {
    throw new OptionError('Option [reset-offsets] only accepts one of [execute] and [dry-run]');
  }
  if (!parsed.has('dry-run') && !parsed.has('execute')) {
    warn(
      'WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will require either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are scripting this command and want to keep the current default behavior without prompting.',
    );
  }
  requireGroups(parsed, 'reset-offsets');
  for (const scenario of resetScenarios) {
    rejectConflictingOptions(
      parsed,
      scenario,
      resetScenarios.filter((other) => other !== scenario),
    );
  }
}

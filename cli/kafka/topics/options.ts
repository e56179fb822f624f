/** The command line of `kafka-topics.sh`. */
import { CommandError } from '#features/common/command-error.ts';
import { commandConfig, requiredBootstrapServer } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions, requireOptions } from '../../kit/option-parser.ts';
import type { OptionProgram } from '../../kit/option-program.ts';
import { requireOneAction } from '../../kit/option-program.ts';

const actions = ['list', 'describe', 'create', 'alter', 'delete'] as const;
export type TopicAction = (typeof actions)[number];

export const program: OptionProgram = {
  summary: 'Create, delete, describe and list topics, and add partitions to them.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    { name: 'list', help: 'List the names of topics.' },
    { name: 'create', help: 'Create a topic.' },
    { name: 'delete', help: 'Delete topics.' },
    { name: 'alter', help: 'Add partitions to topics. Configs are changed with kafka-configs.sh.' },
    { name: 'describe', help: 'Show topics with their partitions and configs.' },
    {
      name: 'topic',
      value: 'name',
      help: 'The topic; except with --create also a regular expression, or several separated by commas.',
    },
    { name: 'topic-id', value: 'id', help: 'With --describe: the topic with this id.' },
    {
      name: 'config',
      value: 'name=value',
      help: 'With --create: a config of the new topic. May be given several times.',
    },
    { name: 'delete-config', value: 'name', help: 'Has no effect since Kafka 4.0; see kafka-configs.sh.' },
    {
      name: 'partitions',
      value: 'number',
      help: 'The partition count; with --create, it defaults to num.partitions. Adding partitions changes how keys map to partitions.',
    },
    {
      name: 'replication-factor',
      value: 'number',
      help: 'With --create: the replication factor; default.replication.factor by default.',
    },
    {
      name: 'replica-assignment',
      value: 'ids',
      help: 'Brokers of each partition, the preferred leader first: 1:2,2:3 are two partitions with two replicas.',
    },
    { name: 'under-replicated-partitions', help: 'With --describe: under-replicated partitions.' },
    { name: 'unavailable-partitions', help: 'With --describe: partitions without a leader.' },
    { name: 'under-min-isr-partitions', help: 'With --describe: partitions with fewer than min.insync.replicas.' },
    { name: 'at-min-isr-partitions', help: 'With --describe: partitions with exactly min.insync.replicas.' },
    { name: 'topics-with-overrides', help: 'With --describe: topics with config overrides, without partitions.' },
    { name: 'if-exists', help: 'Do not fail if the topic does not exist.' },
    { name: 'if-not-exists', help: 'With --create: do not fail if the topic already exists.' },
    { name: 'exclude-internal', help: 'With --list and --describe: exclude internal topics.' },
    {
      name: 'partition-size-limit-per-response',
      value: 'number',
      help: 'With --describe: the maximum number of partitions per response; 2000 by default.',
    },
  ],
};

const except = (...allowed: readonly TopicAction[]): readonly string[] =>
  actions.filter((each) => !allowed.includes(each));

/** Each option with the options that it conflicts with. */
const excluded: readonly (readonly [option: string, others: readonly string[]])[] = [
  ['config', except('alter', 'create')],
  ['partitions', except('alter', 'create')],
  ['replication-factor', except('create')],
  ['replica-assignment', except('alter', 'create')],
  ['under-replicated-partitions', [...except('describe'), 'topics-with-overrides']],
  ['under-min-isr-partitions', [...except('describe'), 'topics-with-overrides']],
  ['at-min-isr-partitions', [...except('describe'), 'topics-with-overrides']],
  ['unavailable-partitions', [...except('describe'), 'topics-with-overrides']],
  ['topics-with-overrides', except('describe')],
  ['if-exists', except('alter', 'delete', 'describe')],
  ['if-not-exists', except('create')],
  ['exclude-internal', except('list', 'describe')],
];

/** Throws CommandError for conflicting options. */
export function checkOptions(given: ParsedOptions): TopicAction {
  const action = requireOneAction(given, actions, '--list, --describe, --create, --alter or --delete');
  if (!given.has('bootstrap-server')) throw new CommandError('--bootstrap-server must be specified');
  if (action === 'describe' && given.has('if-exists') && !given.has('topic') && !given.has('topic-id')) {
    throw new OptionError('--topic or --topic-id is required to describe a topic');
  }
  if (action !== 'list' && action !== 'describe') requireOptions(given, 'topic');
  if (action === 'alter') {
    if (given.has('config')) {
      throw new OptionError(
        'Option combination "[[bootstrap-server], [config]]" can\'t be used with option "[alter]" (To alter topic configurations, the kafka-configs tool can be used.)',
      );
    }
    requireOptions(given, 'partitions');
  }
  if (action === 'create') rejectConflictingOptions(given, 'replica-assignment', ['partitions', 'replication-factor']);
  for (const [option, others] of excluded) rejectConflictingOptions(given, option, others);
  return action;
}

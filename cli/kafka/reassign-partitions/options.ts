/** The command line of `kafka-reassign-partitions.sh`. */
import { bootstrapServer, commandConfig } from '../../kit/connection-options.ts';
import { OptionError, type ParsedOptions, requireOptions } from '../../kit/option-parser.ts';
import { type OptionProgram, requireOneAction } from '../../kit/option-program.ts';

const actions = ['generate', 'execute', 'verify', 'cancel', 'list'] as const;
export type ReassignmentAction = (typeof actions)[number];

export const program: OptionProgram = {
  summary: 'Move partitions to other brokers or log directories.',
  options: [
    bootstrapServer,
    { name: 'bootstrap-controller', value: 'host:port', help: 'Controllers to connect to instead of brokers.' },
    commandConfig,
    { name: 'generate', help: 'Propose a plan that spreads the partitions of topics over brokers. Nothing is moved.' },
    { name: 'execute', help: 'Start the reassignments in a plan.' },
    {
      name: 'verify',
      help: "Show the progress of a plan's reassignments, and remove the throttles once all are complete.",
    },
    { name: 'cancel', help: "Cancel a plan's ongoing reassignments." },
    { name: 'list', help: 'List ongoing reassignments.' },
    {
      name: 'reassignment-json-file',
      value: 'file',
      help: 'The plan: {"partitions": [{"topic": "foo", "partition": 1, "replicas": [1,2,3], "log_dirs": ["any","any","/dir"]}], "version": 1}; log_dirs may be left out.',
    },
    {
      name: 'topics-to-move-json-file',
      value: 'file',
      help: 'With --generate: {"topics": [{"topic": "foo"},{"topic": "bar"}], "version": 1}',
    },
    { name: 'broker-list', value: 'ids', help: 'With --generate: the brokers to use, as 0,1,2.' },
    { name: 'disable-rack-aware', help: 'With --generate: disable rack-aware assignment.' },
    {
      name: 'throttle',
      value: 'bytes',
      help: 'With --execute: the inter-broker replication throttle of each broker, in bytes per second.',
    },
    {
      name: 'replica-alter-log-dirs-throttle',
      value: 'bytes',
      help: 'With --execute: the throttle for moves between log directories of a broker.',
    },
    {
      name: 'timeout',
      value: 'ms',
      help: 'How long to wait until moves between log directories begin; 10000 by default.',
    },
    {
      name: 'additional',
      help: 'With --execute: proceed even if other reassignments are in progress; also changes throttles.',
    },
    {
      name: 'disallow-replication-factor-change',
      help: 'With --execute: reject a plan that changes the replication factor.',
    },
    { name: 'preserve-throttles', help: 'With --verify and --cancel: keep the throttles.' },
  ],
};

const needed: Readonly<Record<ReassignmentAction, readonly string[]>> = {
  generate: ['topics-to-move-json-file', 'broker-list'],
  execute: ['reassignment-json-file'],
  verify: ['reassignment-json-file'],
  cancel: ['reassignment-json-file'],
  list: [],
};

const allowed: Readonly<Record<ReassignmentAction, readonly string[]>> = {
  generate: ['disable-rack-aware'],
  execute: [
    'additional',
    'throttle',
    'replica-alter-log-dirs-throttle',
    'timeout',
    'disallow-replication-factor-change',
  ],
  verify: ['preserve-throttles'],
  cancel: ['preserve-throttles', 'timeout'],
  list: [],
};

const always = ['bootstrap-server', 'bootstrap-controller', 'command-config'];

/** Throws OptionError for conflicting options. */
export function checkOptions(given: ParsedOptions): ReassignmentAction {
  const action = requireOneAction(given, actions);
  const servers = ['bootstrap-server', 'bootstrap-controller'].filter((name) => given.has(name));
  if (servers.length === 0) throw new OptionError('Please specify either --bootstrap-server or --bootstrap-controller');
  if (servers.length === 2) {
    throw new OptionError("Please don't specify both --bootstrap-server and --bootstrap-controller");
  }
  requireOptions(given, ...needed[action]);
  const known = new Set([action, ...always, ...needed[action], ...allowed[action]]);
  const other = given.order.find((name) => !known.has(name));
  if (other !== undefined) throw new OptionError(`Option "[${other}]" can't be used with action "[${action}]"`);
  return action;
}

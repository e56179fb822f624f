/** `bin/kafka-reassign-partitions.sh`: moves partitions to other brokers or log directories. */
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { listReassignments } from '#client/reassignments.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { serversOf } from '../kit/connection-options.ts';
import { thrownText } from '../kit/exception-text.ts';
import { readTextFile } from '../kit/json-fields.ts';
import type { ParsedOptions } from '../kit/option-parser.ts';
import { parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { defaultTimeoutMs, execute } from './reassign-partitions/execute.ts';
import { generate } from './reassign-partitions/generate.ts';
import { checkOptions, program, type ReassignmentAction } from './reassign-partitions/options.ts';
import { PlainError } from './reassign-partitions/plain-error.ts';
import { parsePlan, parsePlanToExecute, parseTopics } from './reassign-partitions/plan.ts';
import { cancel, verify } from './reassign-partitions/progress.ts';

type Write = (text: string) => void;

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  const action = checkOptions(options);
  try {
    const carryOut = prepare(action, options, (text) => stdout.write(text));
    await using client = await connectTool(serversOf(options), options.value('command-config'), { stderr });
    await carryOut(client);
    return 0;
  } catch (error) {
    // Scripts expect the error on standard output, where Apache Kafka's command writes it.
    if (error instanceof PlainError) stdout.write(`${error.message}\n`);
    else stdout.write(`Error: ${error instanceof CommandError ? error.message : thrownText(error)}\n`);
    return 1;
  }
};

/** Reads the files before contacting a broker. Throws CommandError. */
function prepare(action: ReassignmentAction, options: ParsedOptions, write: Write): (client: Client) => Promise<void> {
  const say = (line: string): void => write(`${line}\n`);
  const preservesThrottles = options.has('preserve-throttles');
  const planFile = () => readTextFile(options.value('reassignment-json-file')!);
  switch (action) {
    case 'list':
      return (client) => list(client, say);
    case 'generate': {
      const topics = parseTopics(readTextFile(options.value('topics-to-move-json-file')!));
      const brokers = options.value('broker-list')!;
      return (client) => generate(client, topics, brokers, !options.has('disable-rack-aware'), say);
    }
    case 'execute': {
      const plan = parsePlanToExecute(planFile());
      return (client) => execute(client, plan, options, say);
    }
    case 'verify': {
      const plan = parsePlan(planFile());
      return (client) => verify(client, plan, preservesThrottles, say);
    }
    case 'cancel': {
      const plan = parsePlan(planFile());
      const timeoutMs = options.integer('timeout') ?? defaultTimeoutMs;
      return (client) => cancel(client, plan, { preservesThrottles, timeoutMs }, write);
    }
  }
}

async function list(client: Client, say: (line: string) => void): Promise<void> {
  const moving = [...(await listReassignments(client)).values()];
  if (moving.length === 0) return say('No partition reassignments found.');
  say('Current partition reassignments:');
  moving.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  for (const each of moving) {
    const { replicas, adding, removing } = each;
    const changes = [`replicas: ${replicas.join(',')}.`];
    if (adding.length > 0) changes.push(`adding: ${adding.join(',')}.`);
    if (removing.length > 0) changes.push(`removing: ${removing.join(',')}.`);
    say(`${partitionName(each)}: ${changes.join(' ')}`);
  }
}

/** Runs the README's first commands in their order, on terminals. Only their ports and directories are replaced. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { freeRange } from '../support/nodes/free-port.ts';
import { hasPseudoTerminals, PseudoTerminal } from '../support/nodes/pseudo-terminal.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** The commands of the first section that start a node or talk to one, without prompts and comments. */
function commandsOf(page: string): string[] {
  const [, firstSection] = page.split(/^## /m);
  const lines = firstSection.matchAll(/^ {4}(?:\$ )?(npm start|npm run cluster.*?|.*bin\/millrace .*?)(?: +#.*)?$/gm);
  return [...lines].map(([, command]) => command);
}

const commands = commandsOf(read('README.md'));

test('the Chinese README and the quick start have the same commands', () => {
  assert.equal(commands.length, 4);
  assert.deepEqual(commandsOf(read('README.zh-CN.md')), commands);
  const quickStart = read('docs/getting-started/quickstart.md');
  for (const command of commands) assert.ok(quickStart.includes(command), command);
});

test("the README's commands work in their order, and one Ctrl-C stops each cleanly", async (t) => {
  if (!hasPseudoTerminals) return void skipForWant(t, 'script');
  const [start, produce, consume, cluster] = commands;
  const data = join(tempDirFor(t), 'data');
  const port = await freeRange(20);
  const env = {
    PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
    MILLRACE_SERVER: `127.0.0.1:${port}`,
    MILLRACE_LOG_LEVEL: 'info',
    npm_config_update_notifier: 'false',
  };
  // As in an interactive shell, no shell stays in the foreground to be ended by Ctrl-C.
  const run = (command: string) => new PseudoTerminal(command.replace(/^(npm|bin)/, 'exec $1'), { cwd: root, env });
  const printedBy = async (command: string, status = 0): Promise<string> => {
    await using terminal = run(command);
    assert.equal(await terminal.ended, status, terminal.output);
    return terminal.output;
  };
  const interrupt = async (terminal: PseudoTerminal, nodeCount: number): Promise<void> => {
    terminal.pressCtrlC();
    assert.equal(await terminal.ended, 0, terminal.output);
    assert.equal(terminal.output.split('shut down completed').length - 1, nodeCount, terminal.output);
  };
  const withoutHttp = '--override millrace.http.listeners= --override millrace.metrics.listener=';
  const startBroker = () => run(`${start} -- --port ${port} --override log.dirs=${data} ${withoutHttp}`);
  const clusterOn = (basePort: number): string =>
    `${cluster.replace(/(?<=--base-port )\d+/, `${basePort}`)} --dir ${data}/cluster ${withoutHttp}`;

  await using broker = startBroker();
  await broker.shows('serving on');
  assert.equal(await printedBy(produce), '1 record written\n');
  assert.equal(await printedBy(consume), 'hello\n');

  // The refusal must not store the ports, or the flag that it suggests would be refused too.
  assert.match(await printedBy(clusterOn(port), 1), new RegExp(`Port ${port} is in use.*--base-port`));
  assert.ok(!existsSync(join(data, 'cluster')));
  assert.doesNotMatch(cluster, /--base-port 909\d\b/);
  await using nodes = run(clusterOn(port + 10));
  await nodes.shows('the cluster serves');
  await interrupt(nodes, 3);
  await interrupt(broker, 1);

  // The cluster's directory is now inside the broker's.
  await using restarted = startBroker();
  await restarted.shows('serving on');
  await using follower = run(`${consume} --follow`);
  await follower.shows('hello');
  await interrupt(follower, 0);
  await interrupt(restarted, 1);
});

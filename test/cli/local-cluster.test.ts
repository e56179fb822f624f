/** `npm run cluster`, as used from a terminal. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTopic } from '../support/clients/calls.ts';
import { ClusterClient, NoResponse } from '../support/clients/cluster-client.ts';
import { freeRange } from '../support/nodes/free-port.ts';
import { killOnExit } from '../support/nodes/run-command.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';

const entry = join(import.meta.dirname, '../../bin/command.js');

class Terminal {
  output = '';
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;

  constructor(args: readonly string[], env = process.env) {
    const child = spawn(process.execPath, [entry, 'cluster', ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    killOnExit(child);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        this.output += String(chunk);
      });
    }
    this.ended = new Promise((resolve) => child.once('close', resolve));
  }

  async says(words: string): Promise<void> {
    await until(() => this.output.includes(words), words);
  }

  /** Simulates Ctrl-C. */
  interrupt(): void {
    this.#child.kill('SIGINT');
  }

  /** Simulates Ctrl-C under npm, which forwards it. The signals differ, because the kernel may merge equal ones. */
  interruptUnderNpm(): void {
    this.#child.kill('SIGINT');
    this.#child.kill('SIGTERM');
  }

  /** Simulates closing the terminal window. */
  close(): void {
    this.#child.kill('SIGHUP');
  }
}

test('a cluster starts, stops on Ctrl-C, and restarts with its data', async (t) => {
  const directory = join(tempDirFor(t), 'cluster');
  const basePort = await freeRange(110);
  const ports = new Map([1, 2, 3].map((nodeId) => [nodeId, basePort + 2 * (nodeId - 1)]));
  const client = new ClusterClient(ports);
  t.after(() => client.close());
  const first = new Terminal(['--dir', directory, '--base-port', String(basePort), '--nodes', '3']);
  await first.says('the cluster serves; bootstrap servers: ');
  await createTopic(basePort, 'kept', 3);
  first.interrupt();
  assert.equal(await first.ended, 0, first.output);
  assert.match(first.output, /^all nodes stopped$/m);
  for (const nodeId of [1, 2, 3]) assert.match(first.output, new RegExp(`^node ${nodeId} \\| .*"stopped"`, 'm'));

  const second = new Terminal(['--dir', directory]);
  await second.says('the cluster serves');
  assert.match(second.output, /^resuming cluster /m);
  await until(async () => {
    const isr = await client.isrOf('kept').catch((error: unknown) => {
      if (error instanceof NoResponse) return null;
      throw error;
    });
    return isr?.size === 3 && [...isr.values()].every((nodes) => nodes.length === 1);
  }, 'the topic is there');
  const third = new Terminal(['--dir', directory, '--clean']);
  assert.equal(await third.ended, 1, third.output);
  assert.match(third.output, /node-1 is in use by process .*: it was not removed/);
  assert.ok(existsSync(join(directory, 'cluster.json')));
  second.close();
  assert.equal(await second.ended, 0, second.output);
  assert.match(second.output, /^all nodes stopped$/m);
});

test('a cluster reports that it serves at a log level above info, and ignores the signal that npm forwards', async (t) => {
  const args = ['--dir', tempDirFor(t), '--base-port', String(await freeRange(110)), '--nodes', '1'];
  const quiet = new Terminal(args, { ...process.env, MILLRACE_LOG_LEVEL: 'WARN', npm_execpath: 'npm-cli.js' });
  await quiet.says('the cluster serves; bootstrap servers: ');
  quiet.interruptUnderNpm();
  assert.equal(await quiet.ended, 0, quiet.output);
  assert.doesNotMatch(quiet.output, /serving on/);
});

test('a cluster that cannot start says so and leaves nothing running', async (t) => {
  const directory = tempDirFor(t);
  const basePort = String(await freeRange(110));
  const override = ['--override', 'authorizer.class.name=some.Authorizer'];
  const refused = new Terminal(['--dir', directory, '--base-port', basePort, '--nodes', '2', ...override]);
  assert.equal(await refused.ended, 1, refused.output);
  assert.match(refused.output, /authorizer\.class\.name=some\.Authorizer/);
});

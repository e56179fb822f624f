import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { LogLevels } from '#engine/base/log-levels.ts';
import { ClientThread } from '#engine/coordinator/client-thread.ts';
import type { NodeOptions } from '#engine/coordinator/node-options.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { until } from '../../../support/nodes/until.ts';
import { serverProperties } from '../../../support/worlds/controller-fixture.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';

/** Each start of this thread does what the next of the plans says. */
const script = `
  import { parentPort } from 'node:worker_threads';
  parentPort.on('message', (command) => {
    if (command.kind === 'close') process.exit(0);
    if (command.kind === 'die') throw new Error('dead');
    parentPort.postMessage(command);
  });`;

function threadOf(t: TestContext, plans: object[]) {
  const logger = new MemoryLogger();
  const properties = new Map(serverProperties);
  const config = parseBrokerConfig(properties);
  const options = { config, properties, logger, logLevels: LogLevels.allocate('INFO') } as unknown as NodeOptions;
  const entry = new URL(`data:text/javascript,${encodeURIComponent(script)}`);
  const kind = { name: 'remote', purpose: 'tiered storage', entry, listener: config.interBrokerListenerName };
  const thread: ClientThread = new ClientThread(options, kind, 1, ['/data'], () => thread.send(plans.shift() ?? {}));
  t.after(() => thread.close());
  return { thread, messages: () => logger.lines.map(({ message }) => message) };
}

test('the first start fails if the thread refuses its settings or dies', async (t) => {
  await assert.rejects(threadOf(t, [{ kind: 'refused', message: 'no bucket' }]).thread.start(), ConfigError);
  await assert.rejects(threadOf(t, [{ kind: 'die' }]).thread.start(), /dead/);
});

test('a thread that dies is restarted, and the failure of that start is logged', async (t) => {
  const { thread, messages } = threadOf(t, [{ kind: 'ready' }, { kind: 'refused', message: 'no bucket' }]);
  await thread.start();
  thread.send({ kind: 'die' });
  await until(() => messages().length === 2);
  assert.deepEqual(messages(), ['the thread for tiered storage died', 'tiered storage did not start']);
});

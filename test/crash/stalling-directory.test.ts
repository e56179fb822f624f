/** A log directory that stalls for as long as the test wants does not hold up writes to another directory. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { NodeClient, produce } from '../support/clients/calls.ts';
import { setFault, stalledWriteFile } from '../support/nodes/fault-files.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { type MillraceOptions, startMillrace } from '../support/nodes/millrace.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { testBatch } from '../support/worlds/log-fixture.ts';
import { preloadLibrary } from './preload/library.ts';

const faultyNode = join(import.meta.dirname, '../support/nodes/faulty-disk-node.ts');
/** More than the threads of libuv's pool for one shard and two directories. */
const partitionsPerDirectory = 64;

/** Starts a node whose only shard has partitions in both directories. */
async function start(t: TestContext, home: string, options: MillraceOptions) {
  const [stalling, healthy] = ['stalling', 'healthy'].map((name) => join(home, name));
  const properties = {
    'log.dirs': `${stalling},${healthy}`,
    'metadata.log.dir': join(home, 'metadata'),
    'num.io.threads': '1',
    'millrace.shards.min': '1',
    'millrace.shards.max': '1',
    ...options.properties,
  };
  const node = await startMillrace({ ...options, properties }, t);
  const client = await NodeClient.connect(node.port, t);
  // Each write is synced before it is acknowledged, which takes a thread of the pool.
  await client.createTopic('t', 2 * partitionsPerDirectory, { configs: { 'flush.messages': '1' } });
  const write = async (via: NodeClient, partitions: readonly number[]): Promise<number[]> => {
    const records = testBatch({ timestampMs: Date.now() });
    const batches = partitions.map((partition) => ({ topic: 't', partition, records }));
    const { responses } = await produce(via.wire, batches, 1);
    return responses[0].partitionResponses.map(({ errorCode }) => errorCode);
  };
  const all = Array.from({ length: 2 * partitionsPerDirectory }, (_, partition) => partition);
  assert.deepEqual(await write(client, all), Array(all.length).fill(0));
  const [ofStalling, ofHealthy] = [stalling, healthy].map((directory) =>
    readdirSync(directory)
      .filter((name) => name.startsWith('t-'))
      .map((name) => Number(name.slice(2))),
  );
  assert.deepEqual([ofStalling.length, ofHealthy.length], [partitionsPerDirectory, partitionsPerDirectory]);
  return {
    node,
    ofStalling,
    /** Sends one request on a connection of its own, and does not wait for the response. */
    async beginWrite(partitions: readonly number[]) {
      const pending = { isSettled: false, errorCodes: write(await NodeClient.connect(node.port, t), partitions) };
      const settle = () => (pending.isSettled = true);
      pending.errorCodes.then(settle, settle);
      return pending;
    },
    /** Writes to each partition of the healthy directory in turn. If the node is blocked, a request times out. */
    async writeToHealthy(): Promise<void> {
      for (const partition of ofHealthy) assert.deepEqual(await write(client, [partition]), [0]);
    },
  };
}

test('a healthy directory acknowledges writes while those to a stalled one wait for the stall to end', async (t) => {
  const home = tempDirFor(t, 'millrace-stalls-');
  const stalling = join(home, 'stalling');
  const { ofStalling, beginWrite, writeToHealthy } = await start(t, home, { program: faultyNode });
  setFault(stalling, 'stalls', true);
  const stalled = await beginWrite(ofStalling);
  await until(() => existsSync(stalledWriteFile(stalling)), 'a write has reached the stalled directory');
  await writeToHealthy();
  assert.equal(stalled.isSettled, false);
  setFault(stalling, 'stalls', false);
  assert.deepEqual(await stalled.errorCodes, Array(partitionsPerDirectory).fill(0));
});

const onLinux = { skip: process.platform !== 'linux' };

test('system calls that hang in one directory neither block the shard nor exhaust the pool', onLinux, async (t) => {
  if (findProgram('cc') === null) return void skipForWant(t, 'cc');
  const home = tempDirFor(t, 'millrace-stalls-');
  const [stalling, toggle] = [join(home, 'stalling'), join(home, 'switch')];
  writeFileSync(toggle, '0');
  // The stall lasts for decades, so only killing the node ends it.
  const stallMs = String(10 ** 12);
  const env = {
    LD_PRELOAD: preloadLibrary('stall'),
    STALL_SWITCH: toggle,
    STALL_DIRECTORY: stalling,
    STALL_MS: stallMs,
    STALL_EVERY_MS: stallMs,
  };
  const properties = { 'millrace.log.dir.timeout.ms': '500' };
  const { node, ofStalling, beginWrite, writeToHealthy } = await start(t, home, { env, properties });
  const earlierLines = node.lines.length;
  writeFileSync(toggle, '1', { flag: 'r+' });
  // The other writes use up the directory's writer threads.
  const first = await beginWrite(ofStalling.slice(0, 1));
  await until(
    () => node.lines.slice(earlierLines).some((line) => line.includes('is hung') && line.includes(stalling)),
    'the node reports the hung directory',
  );
  const others = await beginWrite(ofStalling.slice(1));
  await writeToHealthy();
  assert.deepEqual([first.isSettled, others.isSettled], [false, false]);
  await node.kill();
});

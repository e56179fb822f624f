import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createTopic, fetch, produce } from '../support/clients/calls.ts';
import { batchOf } from '../support/clients/messages.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { startMillrace } from '../support/nodes/millrace.ts';

const partitions = 6;
/** Roughly the first ten minor GCs still see objects from startup and the first requests. */
const wantedCollections = 20;
const withTrace = ['/bin/sh', '-c', 'exec "$0" --trace-gc "$@"'];

/** Each fetch waits for a record to arrive, as most consumer fetches do. */
async function produceToWaiting(port: number, partition: number, isDone: () => boolean): Promise<void> {
  const producer = await TestConnection.connect(port);
  const consumer = await TestConnection.connect(port);
  const records = batchOf([Buffer.alloc(100)]);
  for (let offset = 0; offset % 50 !== 0 || !isDone(); offset++) {
    const fetched = fetch(consumer, 'river', new Map([[partition, offset]]));
    await delay(1);
    await produce(producer, [{ topic: 'river', partition, records }]);
    await fetched;
  }
  producer.close();
  consumer.close();
}

/** The minor GCs of the most frequently collected heap. */
function collectionsIn(output: string): { before: number; after: number }[] {
  const heaps = new Map<string, { before: number; after: number }[]>();
  for (const [, heap, before, after] of output.matchAll(/:(0x\w+)\] .* Scavenge ([\d.]+) \S+ -> ([\d.]+)/g)) {
    const known = heaps.get(heap!) ?? [];
    heaps.set(heap!, [...known, { before: Number(before), after: Number(after) }]);
  }
  const [max = []] = [...heaps.values()].sort((a, b) => b.length - a.length);
  return max;
}

/** The fraction of allocated memory that survived the last minor GCs. */
function survivalRatio(output: string): number {
  const collections = collectionsIn(output);
  assert.ok(collections.length >= wantedCollections, output);
  const last = collections.slice(-8);
  const allocated = last.slice(1).reduce((sum, { before }, index) => sum + before - last[index]!.after, 0);
  const kept = last.slice(1).reduce((sum, { after }, index) => sum + Math.max(0, after - last[index]!.after), 0);
  return kept / allocated;
}

test('delayed fetches do not survive a minor GC', async (t) => {
  const node = await startMillrace({ behind: withTrace, properties: { 'num.io.threads': '1' } }, t);
  await createTopic(node.port, 'river', partitions);
  const untilMs = performance.now() + 60_000;
  const isDone = () => collectionsIn(node.output()).length >= wantedCollections || performance.now() > untilMs;
  await Promise.all(Array.from({ length: partitions }, (_, index) => produceToWaiting(node.port, index, isDone)));
  const share = survivalRatio(node.output());
  assert.ok(share < 0.05, `${Math.round(share * 100)} % are left`);
});

/** A log directory that stalls for 500 ms every 2 s does not delay writes to another directory. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeClient } from '../support/clients/calls.ts';
import { setFault } from '../support/nodes/fault-files.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const faultyNode = join(import.meta.dirname, '../support/nodes/faulty-disk-node.ts');
const partitions = 4;
/** Each round includes at least one stall, and enough time for direct I/O on the directory to resume. */
const roundMs = 2500;
const attempts = 20;
/** Must match the faulty node's setting. */
const stallMs = 500;
/** Allows for noise from other tests on the machine. */
const slackMs = 2;

function quantile(latencies: readonly number[], share: number): number {
  const sorted = [...latencies].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))]!;
}

test('a stalling directory at most doubles the p99 latency of a healthy one', async (t) => {
  const home = tempDirFor(t, 'millrace-stalls-');
  const [stalling, sound] = ['stalling', 'sound'].map((name) => join(home, name));
  const properties = { 'log.dirs': `${stalling},${sound}`, 'metadata.log.dir': join(home, 'metadata') };
  const node = await startMillrace({ program: faultyNode, properties }, t);
  const client = await NodeClient.connect(node.port, t);
  const other = await NodeClient.connect(node.port, t);
  await client.createTopic('t', partitions);
  for (let partition = 0; partition < partitions; partition++) await client.produce('t', partition);
  const on = (directory: string): number[] =>
    readdirSync(directory)
      .filter((name) => name.startsWith('t-'))
      .map((name) => Number(name.slice(2)));

  /** Writes to both directories for one round. Returns the healthy directory's latencies and the other's maximum. */
  async function round(): Promise<{ latencies: number[]; longestOther: number }> {
    const endMs = performance.now() + roundMs;
    const latencies: number[] = [];
    let longestOther = 0;
    const write = async (via: NodeClient, directory: string, note: (ms: number) => void): Promise<void> => {
      const targets = on(directory);
      for (let n = 0; performance.now() < endMs; n++) {
        const startMs = performance.now();
        assert.equal((await via.produce('t', targets[n % targets.length]!)).errorCode, 0);
        note(performance.now() - startMs);
      }
    };
    await Promise.all([
      write(client, sound!, (ms) => latencies.push(ms)),
      write(other, stalling!, (ms) => {
        longestOther = Math.max(longestOther, ms);
      }),
    ]);
    return { latencies, longestOther };
  }

  await round();
  // Delays caused by the stalls recur in every attempt, whereas machine noise does not.
  for (let attempt = 1; ; attempt++) {
    const undisturbed = await round();
    setFault(stalling!, 'stalls', true);
    const disturbed = await round();
    setFault(stalling!, 'stalls', false);
    const [before, during] = [undisturbed, disturbed].map(({ latencies }) => quantile(latencies, 0.99));
    const longest = quantile(disturbed.latencies, 1);
    const found =
      `p99 ${before!.toFixed(2)} ms undisturbed, ${during!.toFixed(2)} ms and at most ${longest.toFixed(0)} ms ` +
      `beside stalls of ${disturbed.longestOther.toFixed(0)} ms`;
    t.diagnostic(found);
    const hasStalled = disturbed.longestOther > stallMs / 2;
    if (hasStalled && during! <= 2 * before! + slackMs && longest < stallMs / 2) break;
    assert.ok(attempt < attempts, found);
  }
});

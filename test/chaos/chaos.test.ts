/** Short versions of the chaos runs that `node test/chaos/run.ts` performs for any duration. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { requireKcat } from '../support/clients/kcat.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { assertNoFindings, fewestOfProducer, short } from './assert-no-findings.ts';
import { runChaos } from './chaos.ts';

const isLinux = process.platform === 'linux';

test('a three-node cluster loses no records under faults', { skip: !isLinux }, async (t) => {
  assertNoFindings(await runChaos({ ...short, programs: ['millrace'], seed: 1, directory: tempDirFor(t) }));
});

test('the Java client, kcat and kafkajs lose no records under faults', { skip: !isLinux }, async (t) => {
  if (!requireApacheKafka(t) || !requireKcat(t)) return;
  const libraries = ['java', 'kcat', 'kafkajs'] as const;
  const only = ['kill-leader', 'pause', 'isolate-leader', 'resets'];
  const options = { ...short, programs: ['millrace'], only, libraries } as const;
  const result = await runChaos({ ...options, seed: 4, directory: tempDirFor(t) });
  assertNoFindings(result);
  assert.deepEqual(Object.keys(result.libraries), libraries);
  for (const [name, { acknowledged, seen }] of Object.entries(result.libraries)) {
    const fewest = fewestOfProducer * short.partitions;
    assert.ok(acknowledged >= fewest && seen >= fewest, `${name}: ${acknowledged} acknowledged, ${seen} seen`);
  }
});

test('a cluster with dedicated controllers loses no records under faults', { skip: !isLinux }, async (t) => {
  const only = ['kill-controller', 'kill-leader', 'without-controllers', 'isolate-controller'];
  const options = { ...short, controllers: 3, programs: ['millrace'], only } as const;
  assertNoFindings(await runChaos({ ...options, seed: 5, directory: tempDirFor(t) }));
});

test('the checkers detect records lost with acks=1 while an isolated leader keeps responding', {
  skip: !isLinux,
}, async (t) => {
  const options = { ...short, programs: ['millrace'], only: ['depose-leader'], acks: 1 } as const;
  const { findings } = await runChaos({ ...options, seed: 3, directory: tempDirFor(t) });
  const kinds = new Set(findings.map(({ kind }) => kind));
  assert.ok(!kinds.has('diverged') && !kinds.has('phantom'), JSON.stringify([...kinds]));
  assert.ok(kinds.has('lost') || kinds.has('inconsistent-offset'), 'nothing was lost');
});

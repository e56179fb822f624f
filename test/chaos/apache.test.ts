/** Short runs that include Apache Kafka nodes, whose startup takes most of the time. */

import { test } from 'node:test';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { assertNoFindings, short } from './assert-no-findings.ts';
import { runChaos } from './chaos.ts';

test('a quorum of two Apache Kafka nodes and one Millrace node loses no records under faults', {
  skip: process.platform !== 'linux',
}, async (t) => {
  if (!requireApacheKafka(t)) return;
  const programs = ['millrace', 'apache', 'apache'] as const;
  const only = ['kill-leader', 'kill-controller', 'pause', 'isolate'];
  assertNoFindings(await runChaos({ ...short, programs, seed: 2, directory: tempDirFor(t), only }));
});

test('the checkers report no violations on a three-node Apache Kafka cluster', async (t) => {
  if (process.platform !== 'linux') return t.skip();
  if (!requireApacheKafka(t)) return;
  const only = ['kill-leader', 'isolate-controller', 'pause', 'resets'];
  assertNoFindings(await runChaos({ ...short, programs: ['apache'], seed: 1, directory: tempDirFor(t), only }));
});

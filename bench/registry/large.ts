/** A registry with very many schemas, and a console with very many topics. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { startBrowser } from '#test/support/clients/browser.ts';
import { freePort } from '#test/support/nodes/free-port.ts';
import { startBroker, stopBrokers } from '../brokers.ts';
import { endWithUs } from '../children.ts';
import { percentile } from '../harness/results/figures.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import { HttpClient, schemaOf } from './look-ups.ts';

const storedSchemas = 100_000;
const registrationsInRound = 101;
const topicCount = 3000;
const launcher = new URL('../../bin/millrace.js', import.meta.url).pathname;

/** Writes the records as a registry does: ten versions in each subject. */
async function storeSchemas(client: Client): Promise<void> {
  await client.admin.createTopic({ name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } });
  await using producer = client.producer();
  for (let first = 0; first < storedSchemas; first += 1000) {
    const sent = Array.from({ length: 1000 }, (_, at) => {
      const id = first + at + 1;
      const place = { subject: `subject-${Math.floor((id - 1) / 10)}`, version: ((id - 1) % 10) + 1 };
      const key = JSON.stringify({ keytype: 'SCHEMA', ...place, magic: 1 });
      const value = JSON.stringify({ ...place, id, schema: schemaOf(id), deleted: false });
      return producer.send({ topic: '_schemas', partition: 0, key, value });
    });
    await Promise.all(sent);
  }
}

export async function measureManySchemas(options: Options, progress: Progress): Promise<Measured> {
  const broker = await startBroker('ours', options, { 'millrace.http.listeners': '' });
  const bootstrap = `127.0.0.1:${broker.target.port}`;
  let nextSchema = storedSchemas + 1;
  const measure = async (): Promise<Figures> => {
    const port = await freePort();
    const words = ['gateway', '--bootstrap-server', bootstrap, '--listen', `http://127.0.0.1:${port}`];
    const startedAt = performance.now();
    const gateway = spawn(process.execPath, [launcher, ...words], { stdio: 'ignore' });
    const ended = once(gateway, 'close');
    endWithUs(gateway);
    try {
      using http = new HttpClient(port);
      await http.served(`/schemas/ids/${storedSchemas}`);
      const startMs = performance.now() - startedAt;
      const timesUs: number[] = [];
      for (; timesUs.length < registrationsInRound; nextSchema++) {
        timesUs.push(await http.ask(`/subjects/new-${nextSchema}/versions`, { schema: schemaOf(nextSchema) }));
      }
      return { 'start ms': startMs, 'register p50 us': percentile(timesUs, 50) };
    } finally {
      gateway.kill();
      await ended;
    }
  };
  try {
    await using client = await connect({ bootstrap });
    await storeSchemas(client);
    return { ...(await measuredRounds([broker.target], options, progress, measure)), details: {} };
  } finally {
    await stopBrokers([broker]);
  }
}

export async function measureManyTopics(options: Options, progress: Progress): Promise<Measured> {
  await using browser = await startBrowser({ skip: (reason) => progress.note(String(reason)) });
  if (browser === null) return { rounds: [], details: {} };
  const port = await freePort();
  const broker = await startBroker('ours', options, { 'millrace.http.listeners': `http://127.0.0.1:${port}` });
  const measure = async (): Promise<Figures> => {
    // A new page has an empty cache.
    await using page = await browser.newPage();
    const startedAt = performance.now();
    await page.goto(`http://127.0.0.1:${port}/#/topics`);
    await page.locator('text="topic-0"').waitFor();
    return { 'first view ms': performance.now() - startedAt };
  };
  try {
    await using client = await connect({ bootstrap: `127.0.0.1:${broker.target.port}` });
    const topics = Array.from({ length: topicCount }, (_, at) => ({
      name: `topic-${at}`,
      numPartitions: 3,
      replicationFactor: 1,
    }));
    for (let first = 0; first < topicCount; first += 1000) {
      await client.call(apiKey.CreateTopics, { topics: topics.slice(first, first + 1000), timeoutMs: 60_000 });
    }
    using http = new HttpClient(port);
    await http.served('/subjects');
    return { ...(await measuredRounds([broker.target], options, progress, measure)), details: {} };
  } finally {
    await stopBrokers([broker]);
  }
}

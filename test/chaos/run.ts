/**
 * A long run: `node test/chaos/run.ts [--minutes M] [--seed N] [--nodes 3] [--programs millrace,apache,apache]
 * [--layout combined|isolated] [--clients java,kcat,kafkajs] [--partitions 6] [--only kill,pause] [--keep DIR]`.
 * `isolated` adds as many dedicated controllers as brokers. Client libraries run alongside the harness's own clients.
 * Appends a line to results/chaos.jsonl, and exits with 1 on any finding. Ctrl-C stops early but still runs the checks.
 */
import { randomInt } from 'node:crypto';
import { appendFileSync, mkdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { makeTempDir, removeTempDir } from '../support/nodes/temp-dir.ts';
import { runChaos } from './chaos.ts';
import type { Program } from './chaos-node.ts';
import { type LibraryName, libraries } from './clients/all.ts';

const shownFindings = 20;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '5' },
    seed: { type: 'string', default: String(randomInt(2 ** 31)) },
    nodes: { type: 'string', default: '3' },
    partitions: { type: 'string', default: '6' },
    programs: { type: 'string', default: 'millrace' },
    layout: { type: 'string', default: 'combined' },
    clients: { type: 'string', default: '' },
    only: { type: 'string' },
    keep: { type: 'string' },
  },
});
const programs = values.programs.split(',');
if (!programs.every((name): name is Program => name === 'millrace' || name === 'apache')) {
  throw new Error(`--programs names millrace or apache, not ${values.programs}`);
}
if (!['combined', 'isolated'].includes(values.layout)) {
  throw new Error(`--layout is combined or isolated, not ${values.layout}`);
}
const clients = values.clients.split(',').filter((name) => name !== '');
if (!clients.every((name): name is LibraryName => Object.hasOwn(libraries, name))) {
  throw new Error(`--clients names ${Object.keys(libraries).join(', ')}, not ${values.clients}`);
}
const directory = values.keep === undefined ? makeTempDir('millrace-chaos-') : resolve(values.keep);
mkdirSync(directory, { recursive: true });
process.stdout.write(`seed ${values.seed}, files in ${directory}\n`);
const ending = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => ending.abort());
const result = await runChaos({
  nodes: Number(values.nodes),
  controllers: values.layout === 'isolated' ? Number(values.nodes) : 0,
  programs,
  libraries: clients,
  seed: Number(values.seed),
  seconds: Number(values.minutes) * 60,
  partitions: Number(values.partitions),
  directory,
  ending: ending.signal,
  ...(values.only === undefined ? {} : { only: values.only.split(',') }),
  say: (line) => process.stdout.write(`${line}\n`),
});
const { findings, ...rest } = result;
for (const { kind, what } of findings.slice(0, shownFindings)) process.stdout.write(`FOUND ${kind}: ${what}\n`);
const kinds = Object.fromEntries(
  [...Map.groupBy(findings, ({ kind }) => kind)].map(([kind, all]) => [kind, all.length]),
);
const line = { at: new Date().toISOString(), machine: hostname(), ...rest, findings: kinds };
appendFileSync(join(import.meta.dirname, '../../results/chaos.jsonl'), `${JSON.stringify(line)}\n`);
process.stdout.write(`${JSON.stringify(line)}\n`);
if (findings.length > 0) process.exitCode = 1;
else if (values.keep === undefined) removeTempDir(directory);

/** `npm run bench:claims`: measures published claims about Apache Kafka's speed, in turn with Millrace. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { holdMemory } from '../ballast.ts';
import { exitOnSignals } from '../children.ts';
import { Logbook } from '../logbook.ts';
import { placesOf, refuseMemory, withMemoryDisk } from '../memory-disk.ts';
import { type Options, readOptions, usualWarmSeconds } from '../options.ts';
import { renderPage } from '../page/page.ts';
import { logRoot } from '../peer/node-properties.ts';
import { showSeconds } from '../progress.ts';
import { runMain } from '../run-main.ts';
import { SharedBrokers } from '../shared-brokers.ts';
import { measureClaim, secondsOf } from './measure.ts';
import { type Claim, claims, workloadOf } from './rows.ts';
import { renderClaims } from './table.ts';

const usage = `usage: npm run bench:claims -- [options]      each claim in memory and on a disk: about three hours
  --list              what there is, and about how long it takes
  --only NAME         claims with NAME in their name
  --on memory|disk    only there
  --disk DIR          a directory on a disk (${tmpdir()})
  --memory DIR        a directory in memory (a file system of its own, as \`npm run bench\` makes it)
  --rounds N          rounds of each broker, in turn (5; on the disk 3)
  --seconds S         length of a round (2), after a warm-up of --warm-up S (0.7)
  --warm S            seconds of each claim's load that warm fresh brokers first (${usualWarmSeconds}). With 0 the claims share
                      cold brokers, and all take less than an hour
  --ballast-gb N      as of \`npm run bench\` (12)
  --shards N          Millrace keeps N shards in use; the results have "shards=N" after their names
  --no-ours --no-peer leave one out
  --out PAGE          an HTML page with charts (.cache/bench/claims.html)
  --results FILE      where the lines of JSON are added (results/<host>.jsonl)
The table goes to standard output, and \`node tools/figures/main.ts\` takes it over into docs/reference/benchmarks.md.
`;

/** The claims on one file system. */
interface Part {
  readonly isOnDisk: boolean;
  readonly options: Options;
}

await runMain(() => main(process.argv.slice(2)));

async function main(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    allowNegative: true,
    options: {
      help: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      on: { type: 'string' },
      disk: { type: 'string', default: tmpdir() },
      memory: { type: 'string' },
      'ballast-gb': { type: 'string', default: '12' },
      rounds: { type: 'string' },
      seconds: { type: 'string', default: '2' },
      'warm-up': { type: 'string', default: '0.7' },
      warm: { type: 'string', default: String(usualWarmSeconds) },
      shards: { type: 'string' },
      ours: { type: 'boolean', default: true },
      peer: { type: 'boolean', default: true },
      out: { type: 'string', default: '.cache/bench/claims.html' },
      results: { type: 'string', default: `results/${hostname()}.jsonl` },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return;
  }
  const { on, disk, results } = values;
  const chosen = claims.filter(({ name }) => name.includes(values.only));
  if (chosen.length === 0) throw new Error(`no claim's name contains ${values.only}: see --list`);
  const parts = placesOf(on).map((place): Part => {
    const isOnDisk = place === 'disk';
    const given = ['--seconds', values.seconds, '--warm-up', values['warm-up'], '--first-rounds', '1'];
    const rounds = ['--rounds', values.rounds ?? (isOnDisk ? '3' : '5'), '--warm', values.warm, '--results', results];
    const sides = [...(values.ours ? [] : ['--no-ours']), ...(values.peer ? [] : ['--no-peer']), '--no-sink'];
    const root = isOnDisk ? disk : values.memory;
    const where = ['--ballast-gb', values['ballast-gb'], ...(root === undefined ? [] : ['--log-root', root])];
    const shards = values.shards === undefined ? [] : ['--shards', values.shards];
    return { isOnDisk, options: readOptions([...given, ...rounds, ...sides, ...where, ...shards], hostname())! };
  });
  if (values.list) {
    process.stdout.write(listOf(chosen, parts));
    return;
  }
  if (on !== 'memory') refuseMemory(disk);
  exitOnSignals();
  await measureAll(chosen, parts, values.out);
}

function listOf(chosen: readonly Claim[], parts: readonly Part[]): string {
  const lines = chosen.map(({ name, rows }) => {
    const seconds = parts.reduce((sum, { options }) => sum + secondsOf(name, options), 0);
    return { seconds, text: `${name.padEnd(20)} ${showSeconds(seconds).padEnd(8)} ${rows[0].label}\n` };
  });
  const all = lines.reduce((sum, { seconds }) => sum + seconds, 0);
  return `${lines.map(({ text }) => text).join('')}${'all'.padEnd(20)} ${showSeconds(all)}\n`;
}

async function measureAll(chosen: readonly Claim[], parts: readonly Part[], out: string): Promise<void> {
  const logbook = new Logbook(process.stderr);
  const { progress } = logbook;
  const { shards } = parts[0].options;
  const suffix = shards === undefined ? '' : ` shards=${shards}`;
  progress.plan(
    parts.flatMap(({ isOnDisk, options }) =>
      chosen.map((claim) => ({ name: workloadOf(claim, isOnDisk) + suffix, seconds: secondsOf(claim.name, options) })),
    ),
  );
  for (const { isOnDisk, options: asked } of parts) {
    await withMemoryDisk(asked, async (options) => {
      const release = await holdMemory(logRoot(options.logRoot), options.ballastGb);
      const shared = new SharedBrokers();
      try {
        for (const claim of chosen) {
          const workload = workloadOf(claim, isOnDisk) + suffix;
          progress.begin(workload);
          const isDone = await logbook.take(workload, options, async () => {
            return { ...(await measureClaim(claim.name, shared, options, progress)), details: {} };
          });
          if (!isDone) await shared.stop();
        }
      } finally {
        await shared.stop();
        release();
        progress.clear();
      }
    });
  }
  const runs = new Map(logbook.runs.map((run) => [run.workload.replace(suffix, ''), run]));
  if (runs.size > 0) {
    mkdirSync(dirname(out), { recursive: true });
    writeFileSync(out, renderPage(runs));
    process.stdout.write(`\n${renderClaims(runs)}\n\ncharts: ${out}\n`);
  }
  logbook.close();
}

/** `npm run bench -- soak`: three nodes under a light load of every kind for hours. Exits with 1 if anything grows. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { exitOnSignals } from '../children.ts';
import { monitorMachine, noiseFields } from '../harness/cluster/host-noise.ts';
import { readProperties } from '../options.ts';
import { runMain } from '../run-main.ts';
import { progressLine, reportVerdict, saverOf } from './outcome.ts';
import { RealSoakEnvironment } from './real-soak-environment.ts';
import { Soak } from './soak.ts';
import { minRunBeats } from './stability.ts';

const usage = `usage: npm run bench -- soak [options]
  --minutes N      how long it runs (240); growth is judged in runs of more than ${minRunBeats / 60}
  --out PATH       the chart is PATH.svg and the samples are PATH.json, both written as it runs (results/soak)
  --log-root DIR   where the logs and the tier lie (the directory for temporary files)
  --secured        mutual TLS on all listeners, and ACLs
  --property k=v   for the nodes' server.properties; may be repeated
`;

/** About a minute. */
const samplesPerSave = 6;

await runMain(main);

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      help: { type: 'boolean', default: false },
      secured: { type: 'boolean', default: false },
      minutes: { type: 'string', default: '240' },
      out: { type: 'string', default: 'results/soak' },
      'log-root': { type: 'string', default: tmpdir() },
      property: { type: 'string', multiple: true, default: [] },
    },
  });
  if (values.help) return void process.stdout.write(usage);
  const minutes = Number(values.minutes);
  if (!(minutes >= 1)) throw new Error(`--minutes takes a number of at least 1, not ${values.minutes}`);
  exitOnSignals();
  const save = saverOf(values.out, 'Node 1 of three under a load of every kind');
  const root = mkdtempSync(join(values['log-root'], 'millrace-soak-'));
  await using stage = await RealSoakEnvironment.start(root, readProperties(values.property), values.secured);
  process.once('exit', () => rmSync(root, { recursive: true, force: true, maxRetries: 10 }));
  const soak = new Soak(stage);
  const { timeline } = soak;
  process.stderr.write(`Three nodes run for ${minutes} min. ${values.out}.svg shows the timeline so far.\n`);
  const noiseOf = monitorMachine();
  await soak.run(minutes * 60_000, () => {
    if (timeline.samples.length % samplesPerSave !== 0) return;
    save(timeline);
    process.stderr.write(`${progressLine(timeline, minutes)}\n`);
  });
  save(timeline);
  for (const warning of noiseFields(noiseOf()).warnings) process.stdout.write(`Warning: ${warning}\n`);
  reportVerdict(timeline);
}

/**
 * Runs every *.bench.ts in this directory, or those whose name contains one of the arguments. `--ms N` sets the
 * duration of each benchmark (default 300). `--json` prints the medians as one object instead of tables.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Bench } from 'tinybench';
import { monitorMachine } from '../harness/cluster/host-noise.ts';

interface BenchModule {
  register(bench: Bench): void | Promise<void>;
}

const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    help: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    ms: { type: 'string', default: '300' },
  },
});
if (values.help) {
  console.log('usage: npm run bench -- micro [NAME …] [--ms N] [--json]   the cost per call of hot functions');
  process.exit(0);
}
const time = Number(values.ms);
const medians: Record<string, number> = {};
const files = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.bench.ts'));
const chosen = files.sort().filter((file) => wanted.length === 0 || wanted.some((part) => file.includes(part)));
if (chosen.length === 0) throw new Error(`no file has ${wanted.join(' or ')} in its name: ${files.join(', ')}`);
for (const [index, file] of chosen.entries()) {
  if (!values.json) console.error(`Step ${index + 1} of ${chosen.length}: ${file}`);
  const noise = monitorMachine();
  const bench = new Bench({ name: file, time, warmupTime: time / 3 });
  const { register } = (await import(join(import.meta.dirname, file))) as BenchModule;
  await register(bench);
  await bench.run();
  for (const { name, result } of bench.tasks) {
    // A task that throws would otherwise just look fast.
    if ('error' in result) process.exitCode = 1;
    else if ('latency' in result) medians[`${name} ns`] = result.latency.p50 * 1e6;
  }
  if (values.json) continue;
  console.log(`\n${file.replace('.bench.ts', '')}`);
  console.table(bench.table());
  for (const warning of noise().warnings) console.log(`Warning: ${warning}`);
}
if (values.json) console.log(JSON.stringify(medians));

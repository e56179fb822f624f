/**
 * Runs every *.bench.ts in this directory, or those whose name contains one of the arguments. `--ms N` sets the
 * duration of each benchmark (default 300). `--json` prints the medians as one object instead of tables.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Bench } from 'tinybench';

interface BenchModule {
  register(bench: Bench): void | Promise<void>;
}

const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { json: { type: 'boolean', default: false }, ms: { type: 'string', default: '300' } },
});
const time = Number(values.ms);
const medians: Record<string, number> = {};
const files = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.bench.ts'));
for (const file of files.sort()) {
  if (wanted.length > 0 && !wanted.some((part) => file.includes(part))) continue;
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
}
if (values.json) console.log(JSON.stringify(medians));

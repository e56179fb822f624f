import { parseArgs } from 'node:util';
import { describeFailure, range, runSeeds, withGroups } from './run-seeds.ts';
import { flagsOf, kindFlags, type SeedKind } from './seed-kind.ts';
import { shrink } from './shrink.ts';
import type { SimulationResult } from './simulate.ts';

const usage = `Usage: node test/simulation/run.ts [options]

Seeds:
  --seed N                one seed
  --seeds FROM..TO        a range of seeds
  --minutes M [--from N]  as many seeds as fit into this time (default: 1)
  --first                 stop at the first failure
  --verbose               print everything that happens
  --without 1,2           omit these faults
  --shrink                find the faults that a failure needs

Scenarios (default: only the quorum):
  --data          whole brokers with default settings, which have seeds of their own
  --groups        those of them with consumer groups; from seed 1000001 on, both have a streams group instead
  --transactions  transactional producers, in short scenarios or with --data
  --delays        most records are delayed
  --shares        a share group consumes the records
  --hosts         hosts fail or seem to; alone or with --data
  --damage        a replica's files are deleted or truncated; alone or with --groups or --transactions
  --tiered        the topic is tiered to a faulty bucket; alone or with --damage, --groups or --transactions
  --disks         disks fill up and hang; alone or with --groups, --transactions or --handoffs
  --flips         bits are flipped in the files of stopped nodes; alone or with --data, --delays or --groups
  --sendfile      leaders overwrite records that are still in a socket; alone or with --handoffs
  --durable       many or all faults are slow flushes and power failures; alone or with a workload or --handoffs
  --caching       all logs use write caching, without journals or a flush quorum; with any scenario except --durable
  --losses        disks lose pages and files, and all nodes stop or crash together; alone
  --restarts      nodes are killed or stopped, or one loses power, and none may warn about records; alone
  --summaries     sleeping logs are removed, truncated, restored and forked while their node is down; alone
  --operators     an operator removes, formats and restores the files of nodes; alone
  --absences      brokers miss the tombstones and markers of a compacted topic, and copy it slowly; alone
  --handoffs      shards hand off partitions; with any scenario except --hosts
  --mirror        a topic is mirrored from a faulty source; alone or with --handoffs`;

const { values } = parseArgs({
  options: {
    help: { type: 'boolean', short: 'h', default: false },
    seed: { type: 'string' },
    seeds: { type: 'string' },
    minutes: { type: 'string', default: '1' },
    from: { type: 'string', default: '1' },
    without: { type: 'string', default: '' },
    verbose: { type: 'boolean', default: false },
    shrink: { type: 'boolean', default: false },
    first: { type: 'boolean', default: false },
    groups: { type: 'boolean', default: false },
    ...Object.fromEntries(Object.values(kindFlags).map((flag) => [flag, { type: 'boolean' } as const])),
  },
});

if (values.help) {
  printLine(usage);
  process.exit(0);
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

function* untilTime(from: number, minutes: number): Generator<number> {
  const endMs = performance.now() + minutes * 60_000;
  for (let seed = from; performance.now() < endMs; seed++) yield seed;
}

function seeds(): Iterable<number> {
  if (values.seed !== undefined) return [Number(values.seed)];
  if (values.seeds === undefined) return untilTime(Number(values.from), Number(values.minutes));
  const [from = 1, to = from] = values.seeds.split('..').map(Number);
  return range(from, to);
}

async function shrunk(result: SimulationResult): Promise<void> {
  const without = await shrink(result);
  const needed = result.plan.filter(({ number }) => !without.has(number));
  printLine(`it needs: ${needed.map(({ number, kind }) => `${number} (${kind})`).join(', ')}`);
  const numbers = [...without].sort((a, b) => a - b).join(',');
  printLine(
    ['node test/simulation/run.ts --seed', result.seed, ...flagsOf(result.kind), '--without', numbers].join(' '),
  );
}

const started = performance.now();
const without = new Set(values.without.split(',').filter(Boolean).map(Number));
const given = new Set(Object.keys(values));
const dataFlags = [
  'data',
  'disks',
  'durable',
  'sendfile',
  'delays',
  'shares',
  'tiered',
  'damage',
  'handoffs',
  'mirror',
];
const kind: SeedKind = {
  ...Object.fromEntries(Object.entries(kindFlags).map(([key, flag]) => [key, given.has(flag)])),
  withData: values.groups || dataFlags.some((flag) => given.has(flag)),
};
const wanted = seeds();
const chosen = values.groups ? withGroups(wanted) : wanted;
const result = await runSeeds(chosen, (failed) => printLine(describeFailure(failed)), {
  without,
  onlyFirst: values.first,
  ...kind,
  ...(values.verbose ? { echo: printLine } : {}),
});
const first = result.failures[0];
if (values.shrink && first !== undefined) await shrunk(first);
if (values.seed === undefined) printLine(result.coverage.table());
for (const name of result.missing) printLine(`never seen: ${name}`);
const seconds = ((performance.now() - started) / 1000).toFixed(1);
printLine(`${result.runs} seeds, ${result.failures.length} failed, ${result.events} events, ${seconds} s`);
process.exitCode = result.failures.length === 0 && result.missing.length === 0 ? 0 : 1;

/** The options of `npm run bench -- …`. */
import { type ParseArgsConfig, parseArgs } from 'node:util';

export const workloadNames = [
  'produce-64k',
  'produce-64k-1000',
  'produce-1m',
  'produce-10',
  'produce-1',
  'fetch',
  'latency',
  'connections',
  'transactions',
  'transactions-100',
  'commits',
  'group',
  'group-200',
  'group-200-consumer',
  'groups-10000',
  'groups-10000-consumer',
  'share',
  'share-10',
  'share-latency',
  'share-1000',
  'share-1000-waiting',
  'start',
  'memory',
  'java-produce',
  'java-fetch',
  'micro',
] as const;
export type WorkloadName = (typeof workloadNames)[number];

/** Left out of the short suite. */
export const longWorkloads: readonly WorkloadName[] = [
  'group-200',
  'group-200-consumer',
  'groups-10000',
  'groups-10000-consumer',
  'share',
  'share-10',
  'share-latency',
  'share-1000',
  'share-1000-waiting',
];

/** The defaults for every load. `rate` is the latency workload's messages per second. */
export const usual = { threads: 4, gather: 1, partitions: 6, acks: -1, rate: 2000 } as const;

/** The JVM has compiled most of its hot code by then. */
export const usualWarmSeconds = 60;

export interface Options {
  /** Empty when the whole suite is requested. */
  readonly workloads: readonly WorkloadName[];
  readonly full: boolean;
  /** Runs only the workloads whose name contains this string. */
  readonly only: string;
  readonly list: boolean;
  readonly json: boolean;
  readonly rounds: number;
  /** Two sides get more than `rounds` until their ratios are precise, within this time. */
  readonly maxSeconds: number;
  /** Unmeasured initial rounds, which let the JVM and V8 compile their hot code. */
  readonly firstRounds: number;
  /** Each broker's minimum warm-up, which continues until its trend ends. With 0, only `firstRounds` applies. */
  readonly warmSeconds: number;
  readonly ours: boolean;
  readonly peer: boolean;
  readonly sink: boolean;
  /** The sink writes produced data to files without validating it, which gives an upper bound for storage. */
  readonly sinkStores: boolean;
  /** Compares both kinds of sink with the same broker rounds. */
  readonly bothSinks: boolean;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly maxGb: number;
  /** Produce topics retain all their records, so they always write to previously unused pages. See pages.ts. */
  readonly freshPages: boolean;
  /** The amount of memory to hold, so that a virtual machine's host does not reclaim it between rounds. */
  readonly ballastGb: number;
  readonly connections: number | null;
  readonly inFlight: number | null;
  /** The number of members in each group. */
  readonly members: number | null;
  readonly threads: number;
  /** Requests per system call in the client. */
  readonly gather: number;
  readonly partitions: number;
  readonly acks: number;
  readonly rate: number;
  readonly logRoot: string | undefined;
  /** Whether `logRoot` is on a disk, which becomes part of the result names. */
  readonly isOnDisk: boolean;
  /** Whether the logs are on an in-memory file system with huge pages (memory-disk.ts). */
  readonly largePages: boolean;
  /** Added to both brokers' server.properties. */
  readonly properties: Readonly<Record<string, string>>;
  /** The number of shards that Millrace keeps in use. If it is undefined, Millrace chooses. */
  readonly shards?: number | undefined;
  readonly results: string;
}

export const usage = `usage: npm run bench -- [options]            the suite: about twenty minutes
       npm run bench -- figures [--help]     renews the published figures: about two hours
       npm run bench -- against [--help]     \`millrace bench\` on Millrace and Apache Kafka
       npm run bench -- cluster [--help]     clusters of three nodes: produce, latency, fail-over
       npm run bench -- shards [--help]      the cost of fixed loads with 1, 4 and 16 shards: about twelve minutes
       npm run bench -- hosts [--help]       emulated hosts with four and eight cores: about twenty minutes
       npm run bench -- NAME [--help]        claims, everyday, micro, mirror, partitions, queue, scaling or soak
       npm run bench -- report [--help]      an HTML page of results
       npm run bench -- compare A B [--help] what is better, worse, or the same
  --full              all workloads, longer rounds, more rates
  --workload NAME     only ${workloadNames.join(', ')}; may be repeated
  --only TEXT         what has TEXT in its name; --list says what would be run
  --json              lines of JSON on standard output instead of tables
  --rounds N          rounds of each broker, in turn (7), after
  --first-rounds N    that are not counted (1, in the short suite 2), and
  --warm S            seconds of the load for each broker, and more until the trend ends, before rounds
                      count (60 for what is asked for by name and clusters; 0 in suites, and with --first-rounds)
  --max-time S        adds rounds until the ratios of two brokers are precise, within this time for each workload (0)
  --no-ours --no-peer --no-sink   leave one out
  --sink-stores       the sink writes what is produced to files, without looking at it, and sends what is fetched from
                      files: the limit of storing
  --both-sinks        the plain sink and the one that stores, with a result for each
  --seconds S         length of a round (5; in the short suite 1.2), after a warm-up of
  --warm-up S         (2; in the short suite 0.4); a round ends early when --max-gb N (4) were counted
  --fresh-pages       produced records stay until the end of a round; otherwise the newest 32 MB of each partition do,
                      and the file system uses its pages again
  --connections N --in-flight N --members N   other than the workload's own; the last is of each group
  --threads N         threads of the load client, a connection each at most (4)   --gather N  requests that it sends with one system call (1)
  --partitions N      (6)   --acks -1|0|1 (-1)   --rate N  messages a second of the latency workload (${usual.rate})
  --ballast-gb N      of memory used once and kept from going back to a virtual machine's host (12; 0 for none)
  --log-root DIR      where both brokers keep their logs (memory: for root a file system of its own with large pages,
                      else /dev/shm if there is one)
  --disk DIR          a directory on a disk, with the default segments and retention; the results have "disk" after their names
  --property k=v      for both brokers' server.properties; may be repeated
  --shards N          Millrace keeps N shards in use; the results have "shards=N" after their names
  --results FILE      where the lines of JSON are added (results/<host>.jsonl)
`;

const flags = {
  help: { type: 'boolean', default: false },
  workload: { type: 'string', multiple: true },
  full: { type: 'boolean', default: false },
  only: { type: 'string', default: '' },
  list: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  rounds: { type: 'string' },
  'first-rounds': { type: 'string' },
  'max-time': { type: 'string', default: '0' },
  warm: { type: 'string' },
  ours: { type: 'boolean', default: true },
  peer: { type: 'boolean', default: true },
  sink: { type: 'boolean', default: true },
  'sink-stores': { type: 'boolean', default: false },
  'both-sinks': { type: 'boolean', default: false },
  seconds: { type: 'string' },
  'warm-up': { type: 'string' },
  'max-gb': { type: 'string', default: '4' },
  'fresh-pages': { type: 'boolean', default: false },
  'ballast-gb': { type: 'string', default: '12' },
  connections: { type: 'string' },
  'in-flight': { type: 'string' },
  members: { type: 'string' },
  threads: { type: 'string', default: String(usual.threads) },
  gather: { type: 'string', default: String(usual.gather) },
  partitions: { type: 'string', default: String(usual.partitions) },
  acks: { type: 'string', default: String(usual.acks) },
  rate: { type: 'string', default: String(usual.rate) },
  'log-root': { type: 'string' },
  disk: { type: 'string' },
  property: { type: 'string', multiple: true, default: [] },
  shards: { type: 'string' },
  results: { type: 'string' },
} satisfies ParseArgsConfig['options'];

/** Returns null if help was requested. Throws on unknown options. */
export function readOptions(args: readonly string[], host: string): Options | null {
  const { values } = parseArgs({
    args: [...args],
    allowNegative: true,
    options: flags,
  });
  if (values.help) return null;
  const workloads = (values.workload ?? []).map(knownWorkload);
  const isByName = workloads.length > 0;
  const isShort = !values.full && !isByName;
  const times = (rounds: number, firstRounds: number, seconds: number, warmUpSeconds: number) => ({
    rounds: Number(values.rounds ?? rounds),
    firstRounds: Number(values['first-rounds'] ?? firstRounds),
    seconds: Number(values.seconds ?? seconds),
    warmUpSeconds: Number(values['warm-up'] ?? warmUpSeconds),
  });
  return validateOptions({
    workloads,
    full: values.full,
    only: values.only,
    list: values.list,
    json: values.json,
    ...(isShort ? times(7, 2, 1.2, 0.4) : times(7, 1, 5, 2)),
    warmSeconds: Number(values.warm ?? (isByName && values['first-rounds'] === undefined ? usualWarmSeconds : 0)),
    maxSeconds: Number(values['max-time']),
    ours: values.ours,
    peer: values.peer,
    sink: values.sink,
    sinkStores: values['sink-stores'],
    bothSinks: values['both-sinks'],
    maxGb: Number(values['max-gb']),
    freshPages: values['fresh-pages'],
    ballastGb: Number(values['ballast-gb']),
    connections: values.connections === undefined ? null : Number(values.connections),
    inFlight: values['in-flight'] === undefined ? null : Number(values['in-flight']),
    members: values.members === undefined ? null : Number(values.members),
    threads: Number(values.threads),
    gather: Number(values.gather),
    partitions: Number(values.partitions),
    acks: Number(values.acks),
    rate: Number(values.rate),
    logRoot: values.disk ?? values['log-root'],
    isOnDisk: values.disk !== undefined,
    largePages: false,
    properties: readProperties(values.property),
    shards: values.shards === undefined ? undefined : readCount('--shards', values.shards),
    results: values.results ?? `results/${host}.jsonl`,
  });
}

/** Returns the non-default options. They become part of a result's name, to distinguish it from default runs. */
export function nonDefaultOptions(options: Options): string[] {
  const { connections, inFlight, members, partitions, acks, threads, gather, sinkStores, freshPages, properties } =
    options;
  return [
    ...(connections === null ? [] : [`connections=${connections}`]),
    ...(inFlight === null ? [] : [`in-flight=${inFlight}`]),
    ...(members === null ? [] : [`members=${members}`]),
    ...(partitions === usual.partitions ? [] : [`partitions=${partitions}`]),
    ...(acks === usual.acks ? [] : [`acks=${acks}`]),
    ...(threads === usual.threads ? [] : [`threads=${threads}`]),
    ...(gather === usual.gather ? [] : [`gather=${gather}`]),
    ...(sinkStores ? ['sink=stores'] : []),
    ...(freshPages ? ['pages=fresh'] : []),
    ...Object.entries(properties).map(([key, value]) => `${key}=${value}`),
    ...(options.shards === undefined ? [] : [`shards=${options.shards}`]),
    ...(options.isOnDisk ? ['disk'] : []),
  ];
}

/** Separates a command's own options, each of which has a value, from those of the suite. */
export function takeOptions(args: readonly string[], names: readonly string[]) {
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' } as const]));
  const { tokens } = parseArgs({ args: [...args], options, strict: false, tokens: true });
  const taken = tokens.flatMap((token) => (token.kind === 'option' && names.includes(token.name) ? [token] : []));
  const indexes = taken.flatMap(({ index, inlineValue }) => (inlineValue ? [index] : [index, index + 1]));
  const values: Partial<Record<string, string>> = Object.fromEntries(
    taken.map(({ name, value = '' }) => [name, value]),
  );
  return { values, rest: args.filter((_, index) => !indexes.includes(index)) };
}

/** Converts the named options back into command-line arguments, to pass them on. */
export function wordsOf<Values extends object>(values: Values, names: readonly (keyof Values & string)[]): string[] {
  return names.flatMap((name) =>
    [values[name] || []].flat().map((value) => (value === true ? `--${name}` : `--${name}=${value}`)),
  );
}

/** Parses the values of `--property`. */
export function readProperties(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s).slice(0, 2)));
}

export function readCount(name: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} must be a positive integer, not "${text}"`);
  return Number(text);
}

function validateOptions(options: Options): Options {
  for (const [name, value] of Object.entries(options)) {
    if (Number.isNaN(value)) throw new Error(`${name} is not a number`);
  }
  if (options.rounds < 1) throw new Error('there is at least one round');
  if (options.bothSinks && (options.sinkStores || !options.sink)) {
    throw new Error('--both-sinks goes neither with --sink-stores nor with --no-sink');
  }
  return options;
}

function knownWorkload(name: string): WorkloadName {
  const known = workloadNames.find((one) => one === name);
  if (known === undefined) throw new Error(`there is no workload ${name}\n${usage}`);
  return known;
}

/** What a run measures, step by step, and about how long that takes. */
import { allPoints, type Point, pointName, shortPoints } from './matrix/points.ts';
import { longWorkloads, type Options, usual, type WorkloadName, workloadNames } from './options.ts';
import { allSecondsOf, showSeconds } from './progress.ts';
import { stallRoundSeconds, stallRounds, stallWarmUpSeconds } from './stall/stall.ts';
import { memoryRounds } from './start.ts';

export interface Planned {
  readonly name: string;
  readonly options: Options;
  /** An estimate. */
  readonly seconds: number;
}

export interface Step extends Planned {
  readonly what: { readonly workload: WorkloadName } | { readonly point: Point };
}

export function listOf(steps: readonly Planned[]): string {
  const lines = [...steps, { name: `${steps.length} steps`, seconds: allSecondsOf(steps) }];
  return lines.map(({ name, seconds }) => `${name.padEnd(40)} ${showSeconds(seconds)}\n`).join('');
}

/** How long a broker works before its rounds count, if a round takes `eachSeconds`. Most are steady by then. */
export function warmingSeconds({ firstRounds, warmSeconds }: Options, eachSeconds: number): number {
  return Math.max(firstRounds, Math.ceil((1.5 * warmSeconds) / eachSeconds)) * eachSeconds;
}

/** Rates of the latency workload beside the usual one, in the full suite. */
const otherRates = [500, 10_000, 20_000];

export function planOf(options: Options): Step[] {
  const isSuite = options.workloads.length === 0 && options.points.length === 0;
  const suite = workloadNames.filter((name) => options.full || !longWorkloads.includes(name));
  const workloads = isSuite ? suite : options.workloads;
  const points = isSuite ? (options.full ? allPoints() : shortPoints()) : options.points;
  const steps = workloads.map((workload) => workloadStep(workload, options));
  if (isSuite && options.full) {
    const at = workloads.indexOf('latency') + 1;
    steps.splice(at, 0, ...otherRates.map((rate) => workloadStep('latency', { ...options, rate })));
  }
  // Points share brokers unless these are warmed, so they stand together.
  steps.push(...points.map((point) => pointStep(point, { ...options, ...options.pointTimes })));
  const chosen = steps.filter(({ name }) => name.includes(options.only));
  const first = options.warmSeconds > 0 ? -1 : chosen.findIndex(({ what }) => 'point' in what);
  return chosen.map((step, index) =>
    index === first ? { ...step, seconds: step.seconds + startSeconds(step) } : step,
  );
}

function workloadStep(workload: WorkloadName, options: Options): Step {
  const rate = workload === 'latency' && options.rate !== usual.rate ? [`rate=${options.rate}`] : [];
  const name = [workload, ...rate, ...unusual(options)].join(' ');
  return { name, what: { workload }, options, seconds: secondsOf(workload, options) };
}

/** What was asked to be other than usual: results of another load are not to be taken for those of the usual one. */
export function unusual(options: Options): string[] {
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

function pointStep(point: Point, options: Options): Step {
  const targets = brokersOf(options) + sinksOf(options);
  const eachSeconds = options.seconds + options.warmUpSeconds + roundSeconds + Number(point.partitions) / 400;
  // What else may be said of a load is the point's own affair.
  const { partitions, acks } = usual;
  const besides = unusual({ ...options, connections: null, inFlight: null, partitions, acks });
  const name = [pointName(point), ...besides].join(' ');
  const warming =
    options.warmSeconds > 0 ? brokersStartSeconds + brokersOf(options) * warmingSeconds(options, eachSeconds) : 0;
  return { name, what: { point }, options, seconds: warming + options.rounds * targets * eachSeconds };
}

/** The first point starts the brokers and gives them some load. */
function startSeconds({ options }: Step): number {
  const eachSeconds = 2 * options.seconds + roundSeconds;
  return brokersStartSeconds + 2 * options.firstRounds * brokersOf(options) * eachSeconds;
}

const brokersStartSeconds = 6;
/** Members need a few heartbeats until each has its partitions. */
const groupSeconds = 15;
/** A thousand partitions come and go. */
const thousandSeconds = 2.5;
/** What a round takes beside its load: the topic comes and goes. */
const roundSeconds = 0.3;

function sinksOf(options: Options): number {
  return Number(options.sink) + Number(options.bothSinks);
}

export function brokersOf(options: Options): number {
  return Number(options.ours) + Number(options.peer);
}

function secondsOf(workload: WorkloadName, options: Options): number {
  const brokers = brokersOf(options);
  const loadSeconds = options.seconds + options.warmUpSeconds;
  const roundsOf = (eachSeconds: number): number => options.rounds + warmingSeconds(options, eachSeconds) / eachSeconds;
  const allRounds = roundsOf(loadSeconds + roundSeconds);
  switch (workload) {
    case 'start':
      return options.rounds * (Number(options.ours) * 4 + Number(options.peer) * 10);
    case 'memory':
      return memoryRounds(options) * brokers * (options.seconds + 6);
    case 'stall':
      return (
        brokers *
        (brokersStartSeconds +
          1.5 * options.warmSeconds +
          stallRounds(options) * 2 * (stallRoundSeconds + stallWarmUpSeconds))
      );
    case 'micro':
      return options.rounds * Number(options.ours) * (1.5 * options.seconds + 1.3);
    case 'group':
    case 'group-200':
      return brokersStartSeconds + roundsOf(1) * brokers;
    case 'groups-10000':
    case 'group-200-consumer':
    case 'groups-10000-consumer':
      return brokersStartSeconds + roundsOf(groupSeconds) * brokers * groupSeconds;
    case 'share':
    case 'share-10':
    case 'share-latency':
    case 'share-1000':
    case 'share-1000-waiting':
    case 'commits':
    case 'transactions':
    case 'transactions-100':
    case 'latency':
      return brokersStartSeconds + allRounds * brokers * (loadSeconds + roundSeconds);
    case 'java-produce':
    case 'java-fetch':
      return (
        brokersStartSeconds +
        brokers *
          ((options.rounds + Math.min(1, options.firstRounds)) * (options.seconds + 3) + 1.5 * options.warmSeconds)
      );
    case 'produce-64k-1000':
      return secondsOf('produce-64k', options) + allRounds * brokers * thousandSeconds;
    default:
      return (
        brokersStartSeconds + (allRounds * brokers + options.rounds * sinksOf(options)) * (loadSeconds + roundSeconds)
      );
  }
}

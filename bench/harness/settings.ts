/** Turns command-line options into a workload and the options of a session. Throws CommandError. */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, resolve } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import { waitMsFor } from '#features/common/connect.ts';
import { keyAndValue } from '#features/common/text/key-and-value.ts';
import { startScriptOf } from './cluster/local-nodes.ts';
import { fixedConfigs } from './cluster/topics.ts';
import type { TargetFlags, TimingFlags, WorkloadFlags } from './flags.ts';
import { limits } from './limits.ts';
import { defaultWorkload, type Workload } from './load/workload.ts';
import { readBytes, readText } from './results/read-report.ts';
import type { SessionOptions } from './session.ts';

/** A broker remembers this many batches of an idempotent producer. */
const maxIdempotentInFlight = 5;
const maxDefaultThreads = 12;

export function threadsOf(flags: TimingFlags): number {
  return flags.threads ?? Math.max(1, Math.min(maxDefaultThreads, Math.floor(availableParallelism() / 2)));
}

/** Options take precedence over `base`, which comes from a workload file. */
export function workloadOf(flags: WorkloadFlags & TimingFlags, base: Partial<Workload> = {}): Workload {
  const acks = flags.acks === undefined || flags.acks === 'all' ? -1 : Number(flags.acks);
  const given: { [Key in keyof Workload]?: Workload[Key] | undefined } = {
    recordBytes: flags.recordSize,
    batchBytes: flags.batchSize,
    lingerMs: flags.linger,
    compression: flags.compression,
    isKeyed: flags.keys,
    acks,
    isIdempotent: flags.idempotence ?? acks === -1,
    maxInFlight: flags.inFlight,
    topics: flags.topics,
    partitions: flags.partitions,
    replicas: flags.replicas,
    topicConfigs: Object.fromEntries((flags.topicConfig ?? []).map(keyAndValue)),
    producers: flags.producers,
    consumers: flags.consumers,
    rate: flags.slo === undefined ? flags.rate : null,
    ...(flags.payloadLines === undefined ? payloadOf(flags.payload) : linesOf(flags.payloadLines)),
  };
  const clients = Math.max(defaultWorkload.producers, threadsOf(flags));
  const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  return validateWorkload({ ...defaultWorkload, producers: clients, consumers: clients, ...base, ...defined }, flags);
}

function payloadOf(kind: string | undefined): Partial<Workload> {
  if (kind === undefined) return {};
  if (kind === 'text' || kind === 'random') return { payload: { randomShare: kind === 'text' ? null : 1 } };
  if (kind === 'json' && !existsSync(kind)) return { payload: { randomShare: null, isJson: true } };
  const bytes = readBytes(kind, limits.recordBytes);
  if (bytes.length === 0) throw new CommandError(`the payload file ${kind} is empty`);
  return { payload: { randomShare: null, bytes }, recordBytes: bytes.length };
}

function linesOf(path: string): Partial<Workload> {
  const encoder = new TextEncoder();
  const texts = readText(path, limits.recordBytes)
    .split(/\r?\n/)
    .filter((line) => line !== '');
  if (texts.length === 0) throw new CommandError(`the payload file ${path} is empty`);
  const lines = texts.slice(0, limits.payloadLines).map((line) => encoder.encode(line));
  const recordBytes = Math.ceil(lines.reduce((sum, { length }) => sum + length, 0) / lines.length);
  return { payload: { randomShare: null, lines }, recordBytes };
}

function validateWorkload(workload: Workload, { recordSize }: WorkloadFlags): Workload {
  const { isIdempotent, payload, producers, consumers, subscriptions } = workload;
  const fixed = Object.entries(fixedConfigs).find(([key, value]) => (workload.topicConfigs[key] ?? value) !== value);
  const faults = [
    isIdempotent && workload.acks !== -1 && '--idempotence needs --acks all',
    isIdempotent &&
      workload.maxInFlight > maxIdempotentInFlight &&
      `more than ${maxIdempotentInFlight} requests in flight need --no-idempotence`,
    payload.bytes !== undefined &&
      (recordSize ?? payload.bytes.length) !== payload.bytes.length &&
      `--record-size differs from the ${payload.bytes.length} bytes of the payload file`,
    workload.topics * workload.partitions > limits.partitions &&
      `a workload has at most ${limits.partitions} partitions; \`millrace bench partitions\` tests more`,
    Math.max(producers, consumers * subscriptions) > limits.clients &&
      `a workload has at most ${limits.clients} producers and as many consumers`,
    workload.hasGroups && producers % workload.topics !== 0 && '--producers must be a multiple of --topics',
    fixed !== undefined && `${fixed[0]} must be ${fixed[1]}, or the consumers could not recognize the batches`,
  ];
  const fault = faults.find((each) => each !== false);
  if (fault !== undefined) throw new CommandError(fault);
  return workload;
}

/** How a subcommand runs the benchmark's own nodes, unless options say otherwise. */
export interface NodeDefaults {
  readonly nodes: number;
  readonly isSecured?: boolean;
  readonly properties?: Readonly<Record<string, string>>;
}

export interface Invocation {
  readonly flags: TargetFlags & TimingFlags;
  /** Whether --server or MILLRACE_SERVER is set. */
  readonly hasServer: boolean;
  readonly defaults: NodeDefaults;
}

export function sessionOptionsOf({ flags, hasServer, defaults }: Invocation, stderr: object): SessionOptions {
  const { against, againstConfig, commandConfig } = flags;
  const local = (['nodes', 'dir', 'override', 'home', 'security'] as const).find((flag) => flags[flag] !== undefined);
  if (hasServer && local !== undefined) throw new CommandError(`--${local} cannot be used with --server`);
  if (hasServer && flags.againstHome !== undefined)
    throw new CommandError('--against-home cannot be used with --server');
  if (against === undefined && againstConfig !== undefined) throw new CommandError('--against-config needs --against');
  if (!hasServer && against === undefined && commandConfig !== undefined) {
    throw new CommandError('--command-config needs --server: without it, the benchmark starts a broker of its own');
  }
  const waitSeconds = ((flags.startAt ?? Number.NaN) - Date.now()) / 1000;
  if (waitSeconds < 0 || waitSeconds > limits.seconds) throw new CommandError('--start-at must be within the next day');
  return {
    clusters: clustersOf(flags, hasServer),
    isSecured: flags.security === undefined ? defaults.isSecured === true : flags.security === 'tls',
    nodes: flags.nodes ?? defaults.nodes,
    directory: flags.dir,
    nodeProperties: { ...defaults.properties, ...Object.fromEntries((flags.override ?? []).map(keyAndValue)) },
    topicPrefix: flags.topicPrefix,
    maxDiskBytes: flags.maxDisk,
    threads: threadsOf(flags),
    waitMs: waitMsFor(flags.wait, stderr),
    isConfirmed: flags.yes === true,
  };
}

function clustersOf(flags: TargetFlags, hasServer: boolean): SessionOptions['clusters'] {
  const { server, against, againstHome, commandConfig, againstConfig = commandConfig, names = [] } = flags;
  const own = (home: string | undefined) => {
    if (home === undefined) return { name: 'Millrace' };
    if (!existsSync(startScriptOf(home))) throw new CommandError(`${home} has no bin/kafka-server-start.sh`);
    return { name: basename(resolve(home)), home };
  };
  const clusters = [
    hasServer ? { name: server, bootstrap: server, configFile: commandConfig } : own(flags.home),
    ...(against === undefined ? [] : [{ name: against, bootstrap: against, configFile: againstConfig }]),
    ...(againstHome === undefined ? [] : [own(againstHome)]),
  ].map((cluster, index) => ({ ...cluster, name: names[index]?.trim() || cluster.name }));
  if (clusters[0].name === clusters[1]?.name) throw new CommandError(`both clusters are ${clusters[0].name}`);
  return clusters;
}

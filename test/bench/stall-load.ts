/**
 * Repeatedly stalls one of two log directories, and measures the effect on producers to the other directory and on
 * group members. The stall is injected inside the broker process (test/crash/preload/stall.c).
 */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Broker, startBroker } from '#bench/brokers.ts';
import { batchOf } from '#bench/load/batches.ts';
import { maxHeartbeatLatencyMs } from '#bench/load/classic-members.ts';
import { type FrameSet, produceFrames } from '#bench/load/frames.ts';
import { waitForCoordinators } from '#bench/load/group-client.ts';
import { type Round, runClient } from '#bench/load/run-client.ts';
import type { Topic } from '#bench/load/topic.ts';
import { createTopic, fillTopic } from '#bench/load/topics.ts';
import type { Options } from '#bench/options.ts';
import type { NodeFiles } from '#bench/peer/node-properties.ts';
import type { Progress } from '#bench/progress.ts';
import type { Figures, Measured } from '#bench/report.ts';
import { type Measurable, measuredRounds, sidesOf } from '#bench/rounds.ts';
import { preloadLibrary } from '../crash/preload/library.ts';

const stallMs = 500;
const everyMs = 2000;
/** Each round spans several stalls. */
const stallRoundSeconds = 3 * (everyMs / 1000);
const stallWarmUpSeconds = 1;
/** Topics per log directory. */
const topicsEach = 3;
const shape = { recordBytes: 100, records: 10 };
/** `rate` is in requests per second per connection. */
const sound = { connections: 4, threads: 2, inFlight: 5, rate: 250 };
const stalling = { connections: 2, threads: 1, inFlight: 5, rate: 50 };
const beatEveryMs = 100;

const stallSwitchPath = (files: NodeFiles): string => join(files.directory, 'stall-switch');

function stallEnv(files: NodeFiles): Readonly<Record<string, string>> {
  writeFileSync(stallSwitchPath(files), '0');
  return {
    LD_PRELOAD: preloadLibrary('stall'),
    STALL_SWITCH: stallSwitchPath(files),
    STALL_DIRECTORY: files.logDirectories[1],
    STALL_MS: String(stallMs),
    STALL_EVERY_MS: String(everyMs),
  };
}

interface Side extends Measurable {
  readonly broker: Broker;
  readonly topics: readonly [Topic[], Topic[]];
}

export async function runStall(options: Options, progress: Progress): Promise<Measured> {
  const properties = { 'group.initial.rebalance.delay.ms': '0', 'offsets.topic.num.partitions': '8' };
  await using ends = new AsyncDisposableStack();
  const sides: Side[] = [];
  for (const { name } of sidesOf(options)) {
    const broker = await startBroker(name, options, properties, { logDirectories: 2, env: stallEnv });
    ends.defer(async () => void (await broker.target.stop()));
    sides.push({ name, broker, topics: await topicsByDirectory(broker) });
  }
  const times = { rounds: options.rounds, firstRounds: 0, warmSeconds: options.warmSeconds };
  const measured = await measuredRounds(sides, times, progress, (side, round) => stallRound(side, round, options));
  return { ...measured, details: { stallMs, everyMs, sound, stalling } };
}

async function stallRound({ broker, topics }: Side, round: number, options: Options): Promise<Figures> {
  const { target, files } = broker;
  const [first, second] = topics;
  // Members never leave, so each round uses new groups.
  const groups = ['a', 'b', 'c', 'd'].map((letter) => `stall${round}-${letter}`);
  await waitForCoordinators(target.port, first[0], groups);
  const [soundFrames, stallingFrames] = [
    await framesOf(first, sound.connections, options),
    await framesOf(second, stalling.connections, options),
  ];
  const measure = (): Promise<[Round, Round]> =>
    Promise.all([run(broker, soundFrames, sound, options), run(broker, stallingFrames, stalling, options)]);
  const undisturbed = await measure();
  writeFileSync(stallSwitchPath(files), '1');
  const both = measure();
  const beats = await Promise.all(groups.map((group) => maxHeartbeatLatencyMs(target.port, group, beatEveryMs, both)));
  const disturbed = await both;
  writeFileSync(stallSwitchPath(files), '0');
  const stalledMs = disturbed[1].latencyUs.max / 1000;
  if (stalledMs < stallMs / 2) throw new Error(`nobody noticed that a directory stalls: ${stalledMs} ms at most`);
  return {
    'p99 us undisturbed': undisturbed[0].latencyUs.p99,
    'p99 us': disturbed[0].latencyUs.p99,
    'p99 times undisturbed': disturbed[0].latencyUs.p99 / undisturbed[0].latencyUs.p99,
    'max us': disturbed[0].latencyUs.max,
    'longest heartbeat ms': Math.max(...beats),
    'longest in the stalling directory ms': stalledMs,
  };
}

function run({ target }: Broker, frames: FrameSet, load: typeof sound, options: Options): Promise<Round> {
  return runClient(target, frames, {
    ...load,
    warmUpMs: stallWarmUpSeconds * 1000,
    durationMs: stallRoundSeconds * 1000,
    maxBytes: Number.MAX_SAFE_INTEGER,
    acks: options.acks,
    gather: options.gather,
  });
}

/** Creates single-partition topics, and groups them by log directory. */
async function topicsByDirectory({ target, files }: Broker): Promise<readonly [Topic[], Topic[]]> {
  const found: [Topic[], Topic[]] = [[], []];
  const batch = await batchOf(shape, 0);
  for (let number = 10; found.some((topics) => topics.length < topicsEach); number++) {
    if (number === 100) throw new Error('the logs of new topics are not spread over both directories');
    const topic = await createTopic(target.port, `stall${number}`, 1);
    await fillTopic(target.port, topic, batch, 1);
    const at = files.logDirectories.findIndex((path) => readdirSync(path).includes(`${topic.name}-0`));
    if (at < 0) throw new Error(`the log of ${topic.name} is in none of the directories`);
    found[at].push(topic);
  }
  return found;
}

/** Requests cycle through the topics. Equal-length topic names put the responses' error code at a fixed offset. */
async function framesOf(topics: readonly Topic[], connections: number, { acks }: Options): Promise<FrameSet> {
  const sets = await Promise.all(topics.map((topic) => produceFrames({ topic, connections, shape, acks })));
  return { frames: sets.flatMap(({ frames }) => frames), responses: [], errorAt: sets[0].errorAt };
}

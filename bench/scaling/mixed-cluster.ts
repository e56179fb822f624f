/**
 * One cluster of Apache Kafka, a node with one shard and a node with several. They do the same work at the same moment,
 * so the machine's noise does not distort the ratios of their CPU times.
 */
import { installApache } from '../everyday/deployments.ts';
import { generatorRound } from '../generator.ts';
import { LocalNodes } from '../harness/cluster/local-nodes.ts';
import { keyedWorkload } from '../harness/scenarios/keyed.ts';
import { shardProperties } from '../harness/scenarios/scaling.ts';
import type { Options } from '../options.ts';
import { logRoot } from '../peer/node-properties.ts';
import type { Progress } from '../progress.ts';
import type { Rounds } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import type { Measure } from '../steps.ts';

const ids = { one: 1, peer: 2, several: 3 } as const;
/** Each node leads a third of the partitions. */
const workload = { ...keyedWorkload({}), partitions: 99 };
/** A round is long enough to hide the creation of its topic, and the warm-up lets a JVM compile beside two nodes. */
const timeFactor = { round: 8, warmUp: 6 };
const figure = 'broker CPU µs/record';

/** Both results come from the same rounds. `prepare` runs before the cluster starts. */
export function mixedCluster(defaultShards: number, prepare: () => Promise<void>): Record<'one' | 'several', Measure> {
  let measured: Promise<Rounds> | undefined;
  const resultOf =
    (side: 'one' | 'several'): Measure =>
    async (options, progress) => {
      if (!options.peer || !options.ours) return null;
      measured ??= prepare().then(() => measure(options, options.shards ?? defaultShards, progress));
      const { rounds, warmth } = await measured;
      const warmUp = warmth?.ours && { ...warmth.ours, cold: {} };
      return {
        rounds: rounds.flatMap(({ figures }) => [
          { target: 'ours', figures: { [figure]: figures[side] } },
          { target: 'peer', figures: { [figure]: figures.peer } },
        ]),
        warmth: warmUp === undefined ? {} : { ours: warmUp, peer: warmUp },
        details: {},
      };
    };
  return { one: resultOf('one'), several: resultOf('several') };
}

async function measure(options: Options, shards: number, progress: Progress): Promise<Rounds> {
  await using cleanup = new AsyncDisposableStack();
  const ofNode = {
    [ids.one]: { properties: shardProperties(1) },
    [ids.peer]: { home: installApache(cleanup) },
    [ids.several]: { properties: shardProperties(shards) },
  };
  const { properties, warmSeconds } = options;
  const nodes = cleanup.use(await LocalNodes.start({ count: 3, parent: logRoot(options.logRoot), properties, ofNode }));
  const ports = nodes.bootstrap.split(',').map((address) => Number(address.split(':')[1]));
  const times = { seconds: timeFactor.round * options.seconds, warmUpSeconds: 0 };
  const round = async () => {
    const before = nodes.cpuSecondsByNode()!;
    const { produce } = await generatorRound(ports, workload, true, times);
    const after = nodes.cpuSecondsByNode()!;
    const costOf = (id: number): number => (1e6 * (after.get(id)! - before.get(id)!)) / produce.records;
    // The warm-up watches the first figure.
    return { peer: costOf(ids.peer), one: costOf(ids.one), several: costOf(ids.several) };
  };
  const timing = { ...options, warmSeconds: timeFactor.warmUp * warmSeconds };
  return await measuredRounds([{ name: 'ours' }], timing, progress, round);
}

/** For each seed, generates a random history and restores it to random points in time on a second node. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { makeTempDir, removeTempDir } from '../../../../support/nodes/temp-dir.ts';
import { pick, SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { History, topicNames } from './history.ts';
import type { Restored } from './model.ts';
import { Site } from './site.ts';

const stepsPerRound = 70;
const restoresPerRound = 8;

export class ModelRun {
  /** How many restores there were, how many needed the flag, and how many had each kind of difference. */
  readonly counts: Record<string, number> = { restores: 0, flagged: 0 };
  private readonly tier: string;
  private readonly target: Site;

  private constructor(tier: string, target: Site) {
    this.tier = tier;
    this.target = target;
  }

  static async start(): Promise<ModelRun> {
    const tier = makeTempDir();
    const target = await Site.start(false, {
      'remote.log.storage.system.enable': 'true',
      'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
      'rsm.config.dir': tier,
      'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
      'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
      // Disable the cleaner, so that the model sees exactly what the restore wrote.
      'log.cleaner.backoff.ms': '86400000',
    });
    return new ModelRun(tier, target);
  }

  /** The seed determines the steps, but not the timing of markers or of the cleaner. */
  async seed(seed: number): Promise<void> {
    const random = new SeededRandom(seed);
    const place = join(this.tier, `seed-${seed}`);
    await using history = new History(random, place);
    try {
      await history.begin();
      for (const isLast of [false, true]) {
        if (isLast && seed % 2 === 1) await history.loseCluster();
        await history.run(stepsPerRound);
        await history.step('backUp');
        for (let count = 0; count < restoresPerRound; count++) {
          // An instant restore pins its backups, which the history would then fail to prune.
          await this.restore(history, random, `--from ${place} ${isLast && random.oneIn(3) ? '' : '--copy'}`);
        }
        if (!isLast) await history.run(5);
      }
      await history.checkCluster();
    } catch (cause) {
      throw new Error(`Seed ${seed} fails after these steps:\n${history.lines.join('\n')}`, { cause });
    }
  }

  private async restore({ model, markerSpans, lines }: History, random: SeededRandom, line: string): Promise<void> {
    const span = (random.oneIn(2) && pick(random, markerSpans)) || pick(random, model.moments.slice(1));
    const atMs = random.oneIn(8)
      ? pick(random, model.backups).timeMs
      : span.fromMs + random.below(Math.min(span.toMs - span.fromMs + 3, 8));
    const usable = model.backups.filter((_, index, all) => (all[index - 1]?.timeMs ?? 0) <= atMs);
    const saved = topicNames.filter((name) => usable.some(({ state }) => state.has(name)));
    const topic = random.oneIn(4) ? (pick(random, saved) ?? null) : null;
    const command = `${line} --at ${atMs} ${topic === null ? '' : `--topics ${topic}`}`;
    lines.push(`restore ${command}`);
    const restored = await this.target.restore(command);
    lines.push(...restored.differences.map((each) => `  ${JSON.stringify(each)}`));
    model.check(restored, atMs, topic);
    this.count(restored);
    for (const name of restored.topics.keys()) await this.target.deleteTopic(name);
    assert.deepEqual(await this.target.topicNames(), []);
  }

  private count({ differences }: Restored): void {
    const kinds = differences.map(({ kind, needsFlag }) => (needsFlag ? `${kind} (flag)` : kind));
    const flagged = differences.some(({ needsFlag }) => needsFlag) ? ['flagged'] : [];
    for (const name of new Set(['restores', ...flagged, ...kinds])) this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.target[Symbol.asyncDispose]();
    removeTempDir(this.tier);
  }
}

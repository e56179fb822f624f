/**
 * The brokers of measurements that follow each other: a pair of nodes, or a pair of clusters. Never both, because memory
 * is short. A measurement that warms its brokers gets fresh ones: it needs a minute of its own load anyway, and its
 * first round is then a true first contact.
 */
import { type Broker, startBrokers, stopBrokers } from './brokers.ts';
import { BenchCluster } from './cluster/cluster.ts';
import { loadRounds } from './load-rounds.ts';
import { basePoints, loadOf } from './matrix/points.ts';
import type { Options } from './options.ts';
import { withUsedPages } from './pages.ts';
import type { Progress } from './progress.ts';

export class SharedBrokers {
  private brokers: readonly Broker[] = [];
  private clusters: readonly BenchCluster[] = [];

  /** One node of each program. Shared ones get some load first, so that the first measurement finds them as the last. */
  async nodes(options: Options, progress: Progress): Promise<readonly Broker[]> {
    if (this.brokers.length > 0 && options.warmSeconds === 0) return this.brokers;
    await this.stop();
    this.brokers = await startBrokers(withUsedPages(options));
    if (options.warmSeconds > 0) return this.brokers;
    const first = { ...options, rounds: 0, warmUpSeconds: options.seconds };
    for (const batch of ['64k', '1'])
      await loadRounds(this.brokers, loadOf({ ...basePoints.produce, batch }), first, progress);
    return this.brokers;
  }

  /** Three nodes of each program. */
  async threeNodes(options: Options): Promise<readonly BenchCluster[]> {
    if (this.clusters.length > 0 && options.warmSeconds === 0) return this.clusters;
    await this.stop();
    const started: BenchCluster[] = [];
    this.clusters = started;
    for (const name of namesOf(options)) started.push(await BenchCluster.start(name, options));
    return started;
  }

  async stop(): Promise<void> {
    const { brokers, clusters } = this;
    this.brokers = [];
    this.clusters = [];
    await stopBrokers(brokers);
    for (const cluster of clusters) await cluster.stop();
  }
}

export function namesOf(options: Options): readonly ('ours' | 'peer')[] {
  return (['ours', 'peer'] as const).filter((name) => options[name]);
}

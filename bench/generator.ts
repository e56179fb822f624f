/** Runs the load generator of `millrace bench` against brokers that the suite has started. */
import { connectTarget } from './harness/cluster/target.ts';
import { Generator } from './harness/load/generator.ts';
import { defaultWorkload, type Workload } from './harness/load/workload.ts';
import { type LoadOutcome, runRound } from './harness/scenarios/round.ts';
import { threadsOf } from './harness/settings.ts';
import type { Options } from './options.ts';

export type RoundTimes = Pick<Options, 'seconds' | 'warmUpSeconds'> & Partial<Pick<Options, 'maxGb' | 'threads'>>;

/** All rounds reuse the generator's threads, so that their code stays compiled. */
let generator: Generator | undefined;

/** Topics have as many replicas as there are ports, unless the workload says otherwise. Throws if records are lost. */
export async function generatorRound(
  ports: readonly number[],
  load: Partial<Workload>,
  isConcurrent: boolean,
  { seconds, warmUpSeconds, maxGb = 4, threads = 1 }: RoundTimes,
): Promise<LoadOutcome> {
  generator ??= new Generator(Math.min(threads, threadsOf({})));
  const workload = { ...defaultWorkload, isIdempotent: false, ...load, replicas: load.replicas ?? ports.length };
  const leadInSeconds = workload.rate === null ? 0 : warmUpSeconds;
  const maxBytes = (maxGb * 1e9) / workload.replicas;
  const plan = { workload, isConcurrent, seconds: seconds + leadInSeconds, leadInSeconds, maxBytes };
  const bootstrap = ports.map((port) => `127.0.0.1:${port}`).join();
  const target = await connectTarget({ name: bootstrap, bootstrap, topicPrefix: 'bench' });
  try {
    const outcome = await runRound({ generator, signal: new AbortController().signal, tell() {} }, target, plan);
    const { lost, duplicates, reordered } = outcome;
    if (lost + duplicates + reordered > 0)
      throw new Error(`${lost} records were lost, ${duplicates} duplicated and ${reordered} reordered`);
    return outcome;
  } catch (error) {
    await generator[Symbol.asyncDispose]();
    throw error;
  } finally {
    await target.client.close();
  }
}

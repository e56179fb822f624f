/** Compares produce performance on a node with an idle gateway and on a node without a gateway. */

import { freePort } from '#test/support/nodes/free-port.ts';
import { type Broker, startBroker, stopBrokers } from '../brokers.ts';
import { alternateOrder } from '../harness/scenarios/rounds.ts';
import type { Load } from '../load/load.ts';
import { loadRounds } from '../load-rounds.ts';
import type { Options } from '../options.ts';
import { withLowRetention } from '../pages.ts';
import type { Progress } from '../progress.ts';
import type { Measured } from '../report.ts';

interface Node {
  readonly figure: string;
  readonly broker: Broker;
}

export async function measureIdleGateway(options: Options, progress: Progress): Promise<Measured> {
  const load: Load = {
    isFetch: false,
    batch: { recordBytes: 100, batchBytes: 65_536 },
    connections: 4,
    inFlight: 10,
    partitions: options.partitions,
    acks: options.acks,
    topicConfigs: {},
    rate: 0,
  };
  const listeners = { 'gateway idle MB/s': `http://127.0.0.1:${await freePort()}`, 'no gateway MB/s': '' };
  const nodes: Node[] = [];
  const rounds: Measured['rounds'][number][] = [];
  try {
    for (const [figure, listener] of Object.entries(listeners)) {
      const broker = await startBroker('ours', withLowRetention(options), { 'millrace.http.listeners': listener });
      nodes.push({ figure, broker });
    }
    const once = { ...options, rounds: 1, firstRounds: 0, warmSeconds: 0, sink: false };
    for (let round = -options.firstRounds; round < options.rounds; round++) {
      const figures: Record<string, number> = {};
      for (const { figure, broker } of alternateOrder(nodes, round)) {
        const [measured] = (await loadRounds([broker], load, once, progress)).rounds;
        figures[figure] = measured.figures['MB/s'];
      }
      if (round >= 0) rounds.push({ target: 'ours', figures });
    }
  } finally {
    await stopBrokers(nodes.map(({ broker }) => broker));
  }
  return { rounds, details: { shape: load } };
}

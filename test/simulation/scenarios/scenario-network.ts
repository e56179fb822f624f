import { apiRow } from '#engine/protocol/api-table.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { ProcessLife } from '../world/process-life.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { ScenarioNode } from './scenario-node.ts';
import type { CallBroker } from './scenario-services.ts';

const brokersWaitMs = 1_000;

/** Carries requests between processes. Requests and responses may be late or lost; then the sender gets no response. */
export class ScenarioNetwork {
  /** One in this many messages is lost, or none if 0. */
  lossOneIn = 0;
  /** Machines that are isolated from all others. */
  readonly cut = new Set<number>();
  readonly #scheduler: Scheduler;
  readonly #random: SeededRandom;
  readonly #nodeOf: (id: number) => ScenarioNode;

  constructor(scheduler: Scheduler, random: SeededRandom, nodeOf: (id: number) => ScenarioNode) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#nodeOf = nodeOf;
  }

  /** `onResponse` gets null if no response comes in time, and is not called if the sender is gone. */
  send(
    from: ProcessLife,
    to: number,
    [key, version]: readonly [key: number, version: number],
    body: Uint8Array,
    timeoutMs: number,
    onResponse: (response: Uint8Array | null) => void,
  ): void {
    let isOver = false;
    const once = (response: Uint8Array | null): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      from.enter(() => onResponse(response));
    };
    const timer = this.#scheduler.after(timeoutMs, () => once(null));
    this.#carry(from.nodeId, to, () => {
      const node = this.#nodeOf(to);
      // The machine refuses the connection, because the process is gone.
      if (!node.life.isAlive) this.#carry(to, from.nodeId, () => once(null));
      node.life.enter(() =>
        node.handle(key, version, body, (response) => this.#carry(to, from.nodeId, () => once(response))),
      );
    });
  }

  /** Returns the function through which a broker calls other brokers. */
  callsOf(from: ProcessLife): CallBroker {
    return (to, codecs, request, onResponse) => {
      const version = codecs.highestVersion;
      const writer = new Writer();
      codecs.encode(writer, request, version);
      this.send(from, to, [codecs.apiKey, version], writer.toBytes(), brokersWaitMs, (response) => {
        onResponse(response === null ? null : codecs.decode(bodyOf(codecs.apiKey, version, response), version));
      });
    };
  }

  #carry(from: number, to: number, arrive: () => void): void {
    const isLost = from !== to && (this.cut.has(from) || this.cut.has(to));
    if (isLost || (this.lossOneIn > 0 && this.#random.oneIn(this.lossOneIn))) return;
    const delayMs = this.#random.oneIn(30) ? this.#random.below(700) : 0.2 + this.#random.below(4);
    this.#scheduler.after(delayMs, arrive);
  }
}

/** A response without its header. */
export function bodyOf(key: number, version: number, response: Uint8Array): Reader {
  const reader = new Reader(response);
  if (apiRow(key)!.responseHeaderVersion(version) === 1) reader.skipTags();
  return reader;
}

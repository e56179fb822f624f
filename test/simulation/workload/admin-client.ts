import { errorCode } from '#engine/protocol/errors.ts';
import { Reader } from '#engine/protocol/reader.ts';
import type { MessageCodec } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { ProcessLife } from '../world/process-life.ts';
import { codecsOf } from './codecs.ts';

/** Clients connect from a separate machine. */
export const clientNodeId = 1000;
const timeoutMs = 3_000;

/** Receives the response, or null if none arrived and the outcome is unknown. */
export type ResponseCallback = (response: object | null) => void;

/** Sends admin requests to the controller that it believes to be active. */
export class AdminClient {
  readonly #cluster: Cluster;
  readonly #life = new ProcessLife(clientNodeId, 1);

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  ask(nodeId: number, apiKey: number, version: number, request: object, onResponse: ResponseCallback): void {
    const { request: requests, response: responses } = codecsOf(apiKey);
    const body = encode(requests, request, version);
    const { network, world } = this.#cluster;
    let isOver = false;
    const once: ResponseCallback = (response) => {
      if (isOver) return;
      isOver = true;
      onResponse(response);
    };
    world.scheduler.after(timeoutMs, () => once(null));
    const deliver = (_: ProcessLife, reply: (arrive: () => void) => void): void =>
      this.#cluster
        .node(nodeId)
        .handle(apiKey, version, body, false, (response) =>
          reply(() => once(response === null ? null : responses.decode(new Reader(response), version))),
        );
    network.call(this.#life, nodeId, deliver, () => once(null));
  }
}

function encode(codec: MessageCodec, message: object, version: number): Uint8Array {
  const writer = new Writer();
  codec.encode(writer, message, version);
  return writer.toBytes();
}

export function isNotController(code: number): boolean {
  return code === errorCode.NOT_CONTROLLER;
}

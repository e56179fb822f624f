/** Describes a conflict between this node's metadata and the leader's, and records it for the operator's commands. */
import { assert } from '../base/assert.ts';
import { completed } from '../base/promised.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import type { Conflict, RaftRequest, RaftResponse } from '../raft/types.ts';
import { conflictText } from './loss-texts.ts';
import { type AskLeader, summarizeLeader, summarizeLocal } from './metadata-summary.ts';
import type { RaftDriverOptions } from './raft-driver-options.ts';
import { conflictMarkerName, type RaftStorage } from './raft-startup.ts';

/** After this time, the node reports the conflict without the contents of the leader's copy. */
const maxReadMs = 15_000;

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export class MetadataConflict {
  readonly #storage: RaftStorage;
  readonly #options: RaftDriverOptions;
  /** The requests to the leader. Their correlations are negative, unlike those of the Raft machine. */
  readonly #pending = new Map<number, (response: RaftResponse | null) => void>();
  #lastCorrelation = 0;
  #hasMarker: boolean;

  constructor(storage: RaftStorage, options: RaftDriverOptions) {
    this.#storage = storage;
    this.#options = options;
    this.#hasMarker = storage.hasConflictMarker;
  }

  /** The message for the operator. A copy that cannot be read is described by the reason. */
  async describe(conflict: Conflict): Promise<string> {
    const { codec, checksum, clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + maxReadMs;
    const ask = ((request: RaftRequest) => this.#ask(conflict, request, deadlineMs)) as AskLeader;
    const [local, leader] = await Promise.all([
      summarizeLocal(this.#storage, codec, checksum).catch(reasonOf),
      summarizeLeader(ask, conflict.epoch, codec).catch(reasonOf),
    ]);
    return conflictText(conflict, this.#storage.disk.root, local, leader);
  }

  /** Lets `millrace node accept-metadata-loss` see why the node does not follow. */
  async mark(text: string): Promise<void> {
    const { disk } = this.#storage;
    this.#hasMarker = true;
    await completed((done) => disk.replaceFile(conflictMarkerName, utf8(`${text}\n`), done)).catch((error: unknown) =>
      this.#options.logger.warn({ err: error }, `${conflictMarkerName} could not be written`),
    );
  }

  unmark(): void {
    if (!this.#hasMarker) return;
    this.#hasMarker = false;
    this.#storage.disk.remove(conflictMarkerName, (error) => {
      if (error !== null) this.#options.logger.warn({ err: error }, `${conflictMarkerName} could not be removed`);
    });
  }

  /** Returns false if the request was not sent from here. The response is null if there was none. */
  completes(correlation: number, response: RaftResponse | null): boolean {
    this.#pending.get(correlation)?.(response);
    return this.#pending.delete(correlation);
  }

  async #ask({ id }: Conflict, request: RaftRequest, deadlineMs: number): Promise<RaftResponse> {
    const { send, clock } = this.#options;
    assert(send !== undefined, 'a node without a network has no other leader');
    if (clock.monotonicMs() > deadlineMs) throw new Error(`that takes more than ${maxReadMs / 1000} s`);
    const response = await new Promise<RaftResponse | null>((resolve) => {
      this.#pending.set(--this.#lastCorrelation, resolve);
      send(this.#lastCorrelation, id, request);
    });
    if (response === null) throw new Error('it does not respond');
    if (response.error !== 'none') throw new Error(`it has responded with the error ${response.error}`);
    return response;
  }
}

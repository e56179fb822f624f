import type { NodeId, ThreadIndex } from '../../../base/brands.ts';
import { countdown } from '../../../base/countdown.ts';
import type { SharedMetadata } from '../../../metadata/columns/shared-metadata.ts';
import { errorCode } from '../../../protocol/errors.ts';
import { partitionOfGroup } from '../../../protocol/group-partition.ts';
import {
  type ShareKey,
  type StateResult,
  type StateStep,
  shareKeyText,
  shareStateTopic,
  stateResult,
} from '../../../protocol/share-state.ts';
import type { MachineResponse } from '../../topic-machines/machine-kind.ts';
import type { MachineRequest } from '../../topic-machines/topic-machines.ts';

export interface ShareStateRequest extends MachineRequest<readonly StateStep[]> {
  readonly kind: 'shareState';
}

export interface LocalCoordinatorsOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  ask(
    owner: ThreadIndex,
    request: ShareStateRequest,
    onResponse: (response: MachineResponse<readonly StateResult[]> | undefined) => void,
  ): void;
}

/** The steps of one request, and their results, must fit a message between threads. */
const stepsPerRequest = 100;

/** Finds the share coordinator of a key, and asks those of this node. */
export class LocalCoordinators {
  private readonly options: LocalCoordinatorsOptions;

  constructor(options: LocalCoordinatorsOptions) {
    this.options = options;
  }

  /** Null while the state topic does not exist; negative while the key's partition has no leader. */
  coordinatorOf(key: ShareKey): NodeId | null {
    const { topics, partitions } = this.options.metadata;
    const topicRow = topics.findByNameString(shareStateTopic);
    return topicRow < 0 ? null : partitions.leader(topics.partitionRow(topicRow, this.partitionOf(key, topicRow)));
  }

  /** One result for each step, in order. `done` may be called at once. */
  serve(steps: readonly StateStep[], done: (results: readonly StateResult[]) => void): void {
    const { metadata, nodeId, ask } = this.options;
    const { topics, partitions } = metadata;
    const results = new Array<StateResult>(steps.length).fill(elsewhere);
    const topicRow = topics.findByNameString(shareStateTopic);
    const byPartition = Map.groupBy(topicRow < 0 ? [] : steps.keys(), (i) => this.partitionOf(steps[i]!.key, topicRow));
    const one = countdown(1, () => done(results));
    for (const [partition, indexes] of byPartition) {
      const row = topics.partitionRow(topicRow, partition);
      if (partitions.leader(row) !== nodeId) continue;
      const owner = metadata.placement.shardOf(topics.nameHashOf(topicRow), partition);
      const topicGeneration = topics.generationOf(topicRow);
      for (let from = 0; from < indexes.length; from += stepsPerRequest) {
        const some = indexes.slice(from, from + stepsPerRequest);
        one.add();
        ask(owner, { kind: 'shareState', row, topicGeneration, call: some.map((i) => steps[i]!) }, (response) => {
          const code = response?.errorCode ?? errorCode.COORDINATOR_NOT_AVAILABLE;
          for (const [place, i] of some.entries()) results[i] = response?.reply?.[place] ?? stateResult(code);
          one();
        });
      }
    }
    one();
  }

  private partitionOf(key: ShareKey, topicRow: number): number {
    return partitionOfGroup(shareKeyText(key), this.options.metadata.topics.partitionCountOf(topicRow));
  }
}

const elsewhere = stateResult(errorCode.NOT_COORDINATOR);

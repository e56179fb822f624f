import type { NodeId, PartitionRow, ThreadIndex } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import {
  type TransactionRequest,
  type TransactionResponse,
  transactionTopic,
} from '../../broker/transaction-requests.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import * as describeRequests from '../../protocol/generated/describe-transactions-request.js';
import {
  type DescribeTransactionsResponse,
  decode as decodeDescribed,
} from '../../protocol/generated/describe-transactions-response.js';
import * as listRequests from '../../protocol/generated/list-transactions-request.js';
import {
  decode as decodeList,
  type ListTransactionsResponse,
} from '../../protocol/generated/list-transactions-response.js';
import type { Init } from '../../protocol/types.ts';
import type { BrokerCalls } from '../broker-calls.ts';

/** The partitions in each producer ID's transaction, according to its coordinator. */
export type CoordinatedPartitions = ReadonlyMap<bigint, ReadonlySet<string>>;

export interface TransactionSearchOptions {
  readonly nodeId: NodeId;
  readonly metadata: SharedMetadata;
  /** Undefined if the node has no other brokers. */
  readonly calls: BrokerCalls | undefined;
  ask(
    owner: ThreadIndex,
    request: TransactionRequest,
    onResponse: (response: TransactionResponse | undefined) => void,
  ): void;
}

/** The broker that keeps the transactional ids of one partition of `__transaction_state`. */
interface Coordinator {
  readonly partition: number;
  readonly row: PartitionRow;
  readonly leader: NodeId;
  readonly leaderEpoch: number;
}

type Listed = readonly { readonly transactionalId?: string; readonly producerId?: bigint }[];
type Described = NonNullable<Init<DescribeTransactionsResponse>['transactionStates']>;
/** `isWhole`: every request received a response. */
type Done = (isWhole: boolean) => void;

const listCodecs = { ...listRequests, decode: decodeList };
const describeCodecs = { ...describeRequests, decode: decodeDescribed };

export function partitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** Asks all coordinators of the cluster for the transactions of some producers. */
export class TransactionSearch {
  private readonly options: TransactionSearchOptions;

  constructor(options: TransactionSearchOptions) {
    this.options = options;
  }

  /** `onResponse` gets null if a coordinator did not respond, or changed during the search. */
  search(producerIds: readonly bigint[], onResponse: (found: CoordinatedPartitions | null) => void): void {
    const coordinators = this.coordinators();
    const found = new Map<bigint, Set<string>>();
    let isWhole = true;
    const oneDone = countdown(1, () => {
      const isSame = JSON.stringify(coordinators) === JSON.stringify(this.coordinators());
      onResponse(isWhole && isSame ? found : null);
    });
    const one: Done = (hasResponse) => {
      isWhole &&= hasResponse;
      oneDone();
    };
    for (const [leader, own] of Map.groupBy(coordinators, (each) => each.leader)) {
      if (leader === this.options.nodeId) {
        oneDone.add(own.length);
        for (const coordinator of own) this.searchLocal(coordinator, producerIds, found, one);
      } else {
        oneDone.add();
        if (leader < 0) one(false);
        else this.searchRemote(leader, producerIds, found, one);
      }
    }
    oneDone();
  }

  private coordinators(): Coordinator[] {
    const { topics, partitions } = this.options.metadata;
    const topicRow = topics.findByNameString(transactionTopic);
    const count = topicRow < 0 ? 0 : topics.partitionCountOf(topicRow);
    return Array.from({ length: count }, (_, partition) => {
      const row = topics.partitionRow(topicRow, partition);
      const { leader, leaderEpoch } = partitions.leaderAndIsrOf(row);
      return { partition, row, leader, leaderEpoch };
    });
  }

  private searchLocal(
    { partition, row }: Coordinator,
    producerIds: readonly bigint[],
    found: Map<bigint, Set<string>>,
    done: Done,
  ): void {
    const { metadata, ask } = this.options;
    const { topics } = metadata;
    const topicRow = topics.findByNameString(transactionTopic);
    if (topicRow < 0) {
      done(false);
      return;
    }
    const owner = metadata.placement.shardOf(topics.nameHashOf(topicRow), partition);
    const of = { kind: 'transactions', row, topicGeneration: topics.generationOf(topicRow) } as const;
    const list = { api: 'listTransactions', states: [], producerIds, longerThanMs: -1 } as const;
    ask(owner, { ...of, call: list }, (response) => {
      if (response?.errorCode !== 0) {
        done(false);
        return;
      }
      const listed = response.reply as Listed;
      const describe = { api: 'describeTransactions', transactionalIds: idsOf(listed) } as const;
      if (listed.length === 0) done(true);
      else {
        ask(owner, { ...of, call: describe }, (described) =>
          done(described?.errorCode === 0 && collectPartitions(listed, described.reply as Described, found)),
        );
      }
    });
  }

  private searchRemote(
    leader: NodeId,
    producerIdFilters: readonly bigint[],
    found: Map<bigint, Set<string>>,
    done: Done,
  ): void {
    const { calls } = this.options;
    if (calls === undefined) {
      done(false);
      return;
    }
    const request = { stateFilters: [], producerIdFilters: [...producerIdFilters] };
    calls.call(leader, listCodecs, request, (response: ListTransactionsResponse | null) => {
      const listed = response?.transactionStates ?? [];
      if (response?.errorCode !== 0 || listed.length === 0) {
        done(response?.errorCode === 0);
        return;
      }
      calls.call(leader, describeCodecs, { transactionalIds: idsOf(listed) }, (described) =>
        done(described !== null && collectPartitions(listed, described.transactionStates, found)),
      );
    });
  }
}

function idsOf(listed: Listed): string[] {
  return listed.map(({ transactionalId = '' }) => transactionalId);
}

/** Returns whether the response describes every listed transaction. */
function collectPartitions(listed: Listed, described: Described, found: Map<bigint, Set<string>>): boolean {
  const byId = new Map(described.map((transaction) => [transaction.transactionalId, transaction]));
  return listed.every(({ transactionalId, producerId = -1n }) => {
    const transaction = byId.get(transactionalId);
    if (transaction === undefined || (transaction.errorCode ?? 0) !== 0) return false;
    const names = (transaction.topics ?? []).flatMap(({ topic = '', partitions = [] }) =>
      partitions.map((partition) => partitionName(topic, partition)),
    );
    found.set(producerId, new Set([...(found.get(producerId) ?? []), ...names]));
    return true;
  });
}

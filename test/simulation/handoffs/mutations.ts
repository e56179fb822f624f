import type { Mutation } from '../mutations/list.ts';

export const handoffMutations: readonly Mutation[] = [
  {
    name: 'a slot is released without a barrier',
    file: 'engine/shard/handoff/slot-release.ts',
    from: "readiness === 'ready' && this.behindBarrier === 0 &&",
    to: "readiness === 'ready' &&",
    seeds: 50,
    withHandoffs: true,
  },
  {
    name: 'the producer state is not handed off',
    file: 'engine/log/lifecycle/log-transfer.ts',
    from: 'state.producers.import(data.producers);',
    to: 'state.producers.import({ ...data.producers, table: state.producers.export().table });',
    seeds: 50,
    withHandoffs: true,
  },
  {
    name: 'a fetch that races with a handoff is not retried',
    file: 'engine/shard/fetch/delayed-fetches.ts',
    from: 'this.options.metadata.placement.version !== 0 && this.wasRacedByHandoff(fetch)',
    to: 'false',
    seeds: 50,
    withHandoffs: true,
  },
  {
    name: 'a stale offset is returned for a row that is not listed',
    file: 'engine/broker/handlers/02-list-offsets.ts',
    from: 'services.runtime.listed.read(row, leaderEpoch, kind, listed);',
    to: "(services.runtime.listed.read(row, leaderEpoch, kind, listed) || (kind !== 'logStartOffset' && listed.offset > 0));",
    seeds: 50,
    withHandoffs: true,
  },
  {
    name: 'the last stable offset of a listed row is not updated',
    file: 'engine/replica/partition/published-log.ts',
    from: 'if (this.isListed) this.runtime.listed.setLastStableOffset(',
    to: 'if (false) this.runtime.listed.setLastStableOffset(',
    seeds: 50,
    withHandoffs: true,
  },
];

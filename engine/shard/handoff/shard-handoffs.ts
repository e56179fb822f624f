import type { PartitionRow, ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { scalingLimits } from '../../base/shard-limits.ts';
import { noConnection, TrafficSample } from '../../broker/traffic-sample.ts';
import { parseDirectoryName } from '../../log/files/file-names.ts';
import { topicNameHashOfString } from '../../metadata/columns/placement.ts';
import { type Slot, slotState } from '../../metadata/columns/shard-placement.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import { type Flow, type HandoffCommand, type HandoffReport, noSlot } from './handoff-messages.ts';
import { RoutedRequests, type RoutedRequestsOptions } from './routed-requests.ts';
import { SlotRelease } from './slot-release.ts';

export interface ShardHandoffsOptions extends Pick<RoutedRequestsOptions, 'respondLocally'> {
  readonly self: ThreadIndex;
  readonly nodeId: number;
  readonly clock: Clock;
  readonly replicas: ShardReplicas;
  readonly requests: ShardRequests;
  /** Whether a share group has state for the partition on this shard. */
  isShared(row: PartitionRow): boolean;
}

/** A shard's part in handoffs: it carries out the coordinator's commands. */
export class ShardHandoffs {
  readonly requests: RoutedRequests;
  readonly sample = new TrafficSample();
  private readonly options: ShardHandoffsOptions;

  constructor(options: ShardHandoffsOptions) {
    this.options = options;
    this.requests = new RoutedRequests({ ...options, placement: options.replicas.metadata.placement });
  }

  handleCommand(command: HandoffCommand, report: (report: HandoffReport) => void): void {
    const { replicas, self, isShared } = this.options;
    switch (command.kind) {
      case 'releaseSlots': {
        const busySlots = (): ReadonlySet<Slot> => this.busySlots();
        new SlotRelease({ ...this.options, busySlots, isPinned: isShared, report }, command.slots).start();
        break;
      }
      case 'adoptSlots':
        // Requests for these slots are read in a later event, after the replicas have been adopted.
        for (const slot of command.slots) replicas.metadata.placement.assign(slot, self, slotState.settled);
        replicas.handoff.adopt(command.replicas);
        report({ kind: 'slotsAdopted', slots: command.slots });
        break;
      case 'sampleTraffic':
        this.sampleTraffic((flows) => report({ kind: 'trafficSampled', flows }));
    }
  }

  /** Directories are tracked by name, because their partition may be deleted or not yet created. */
  private busySlots(): ReadonlySet<Slot> {
    const { names, choice, metadata } = this.options.replicas.table;
    const ofDirectories = [...names.locked(), ...choice.preferredNames()].map((name) => {
      const { topic, partition } = parseDirectoryName(name);
      return metadata.placement.slotOf(topicNameHashOfString(topic), partition);
    });
    return new Set([...ofDirectories, ...this.requests.busySlots()]);
  }

  private sampleTraffic(done: (flows: Flow[]) => void): void {
    const { sample } = this;
    const { clock, replicas, isShared } = this.options;
    const isReplicating = ({ role, isOnline, sleepState }: Partition): boolean =>
      role === 'follower' && isOnline && !sleepState.isAsleep;
    const isQueue = ({ role, isOnline, identity, delays }: Partition): boolean =>
      role === 'leader' && isOnline && (delays !== null || isShared(identity.row));
    const observed = replicas.table
      .live()
      .filter((each) => isReplicating(each) || isQueue(each))
      .take(scalingLimits.sampledFlows);
    const before = observed
      .map((each) => ({
        log: each.log,
        bytes: each.log.activity.appendedBytes,
        row: isQueue(each) ? -1 : each.identity.row,
      }))
      .toArray();
    sample.isRecording = true;
    clock.schedule(scalingLimits.sampleMs, () => {
      for (const { log, bytes, row } of before) {
        if (log.activity.appendedBytes > bytes) sample.note(noConnection, row, log.activity.appendedBytes - bytes);
      }
      const { placement } = replicas.metadata;
      const flows: Flow[] = [];
      for (const [connection, costs] of sample.take()) {
        for (const [row, cost] of costs)
          flows.push({ connection, slot: row < 0 ? noSlot : placement.slotOfRow(row), cost });
      }
      done(flows);
    });
  }
}

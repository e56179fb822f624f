/** Simulated Kafka Streams threads and topologies, for testing the coordinator. */
import { eachTask, listsOf, noTasks, type Tasks } from '#engine/groups/streams/tasks.ts';
import type {
  StreamsGroupHeartbeatRequest,
  Subtopology,
  Topology,
} from '#engine/protocol/generated/streams-group-heartbeat-request.js';
import type { StreamsGroupHeartbeatResponse } from '#engine/protocol/generated/streams-group-heartbeat-response.js';
import type { Init } from '#engine/protocol/types.ts';

export type StreamsHeartbeat = Init<StreamsGroupHeartbeatRequest>;

/** A subtopology that reads topics, and has a store if a changelog is named. */
export function reading(subtopologyId: string, sourceTopics: string[], changelog?: string): Init<Subtopology> {
  return { subtopologyId, sourceTopics, stateChangelogTopics: changelog === undefined ? [] : [{ name: changelog }] };
}

export class StreamsThread {
  readonly identity: StreamsHeartbeat & { readonly memberId: string };
  /** The fields that are only sent when joining. */
  readonly settings: StreamsHeartbeat & { readonly topology: Init<Topology> };
  epoch = 0;
  /** The latest assignment from the coordinator. */
  told: Tasks = noTasks;
  /** The tasks that the thread currently owns. */
  tasks: Tasks = noTasks;
  endpointEpoch = -1;

  constructor(identity: StreamsThread['identity'], settings: StreamsThread['settings']) {
    this.identity = identity;
    this.settings = settings;
  }

  /** Applies the latest assignment. */
  follow(): void {
    this.tasks = this.told;
  }

  heartbeat(): StreamsHeartbeat {
    const joining = this.epoch === 0 ? { rebalanceTimeoutMs: 600_000, ...this.settings } : {};
    const epochs = { memberEpoch: this.epoch, endpointInformationEpoch: this.endpointEpoch };
    return { ...this.identity, ...epochs, ...joining, ...listsOf(this.tasks) };
  }

  /** Processes a successful response. */
  hear({ memberEpoch = 0, endpointInformationEpoch = 0, ...response }: Init<StreamsGroupHeartbeatResponse>): void {
    this.epoch = memberEpoch;
    this.endpointEpoch = endpointInformationEpoch;
    if (response.activeTasks) this.told = new Map(eachTask(response as Parameters<typeof eachTask>[0]));
  }

  /** Resets a fenced thread, so that it rejoins without tasks. */
  loseAll(): void {
    this.epoch = 0;
    this.told = noTasks;
    this.tasks = noTasks;
  }
}

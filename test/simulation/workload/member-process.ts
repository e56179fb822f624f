import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { HeartbeatResponse } from '#engine/protocol/generated/heartbeat-response.js';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { GroupMember } from '../checkers/group-events.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ProcessLife } from '../world/process-life.ts';
import { GroupClient } from './group-client.ts';

/** The test's view of a group, which is shared by its processes but hidden from the simulated clients. */
export class GroupModel {
  readonly id: string;
  /** The partition count of the consumed topic. */
  readonly partitions: number;
  /** The latest member with each instance ID. */
  readonly instances = new Map<string, GroupMember>();
  /** Whether the group mixes both protocols. Its epochs may restart when it converts to a classic group and back. */
  isMigrating = false;
  readonly processes: MemberProcess[] = [];
  /** The number of acknowledged commits. */
  commits = 0;
  #last = 0;

  constructor(id: string, partitions: number) {
    this.id = id;
    this.partitions = partitions;
  }

  /** Returns a unique number to identify a committed offset or an assignment. */
  next(): number {
    return ++this.#last;
  }
}

export interface ProcessOptions {
  readonly cluster: Cluster;
  readonly group: GroupModel;
  readonly random: SeededRandom;
  readonly life: ProcessLife;
  readonly clientId: string;
  readonly instanceId: string | null;
}

/** A group member that uses either protocol. */
export abstract class MemberProcess {
  readonly options: ProcessOptions;
  isLeaving = false;
  /** -1 while the member has no assignment. */
  abstract readonly generation: number;
  protected readonly client: GroupClient;
  protected memberId = '';

  constructor(options: ProcessOptions) {
    const { cluster, random, life, group, clientId } = options;
    this.options = options;
    this.client = new GroupClient(cluster, life, random, group.id, clientId);
  }

  abstract run(): Promise<void>;

  get isOver(): boolean {
    return !this.options.life.isAlive;
  }

  /** The member leaves as soon as possible, like a consumer that is closed. */
  leave(): void {
    this.isLeaving = true;
  }

  end(): void {
    const { cluster, life } = this.options;
    life.die();
    cluster.network.processDied(life);
  }

  protected memberIn(generation: number): GroupMember {
    const { group, instanceId } = this.options;
    return { groupId: group.id, memberId: this.memberId, instanceId, generation };
  }
}

/** A member that uses the classic protocol. */
export abstract class ClassicMember extends MemberProcess {
  override generation = -1;

  override end(): void {
    this.generation = -1;
    super.end();
  }

  protected get member(): GroupMember {
    return this.memberIn(this.generation);
  }

  protected get identity(): {
    readonly groupId: string;
    readonly memberId: string;
    readonly groupInstanceId: string | null;
  } {
    return { groupId: this.options.group.id, memberId: this.memberId, groupInstanceId: this.options.instanceId };
  }

  /** @returns the error code of the response, null for no response. */
  protected async heartbeat(): Promise<number | null> {
    const message = { ...this.identity, generationId: this.generation };
    const { response } = await this.client.ask<HeartbeatResponse>(apiKey.Heartbeat, 4, message);
    return response?.errorCode ?? null;
  }

  protected async sendLeaveGroup(): Promise<void> {
    const { groupId, ...member } = this.identity;
    await this.client.ask(apiKey.LeaveGroup, 5, { groupId, members: [member] });
    this.end();
  }
}

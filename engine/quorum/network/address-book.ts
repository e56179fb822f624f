import type { NodeId } from '../../base/brands.ts';
import type { Voter, VoterEndpoint } from '../../raft/types.ts';

export interface ControllerAddress {
  readonly host: string;
  readonly port: number;
}

export interface AddressBookOptions {
  readonly localId: NodeId;
  /** The endpoints of this node's controller. */
  readonly ownEndpoints: readonly VoterEndpoint[];
  /** The listener by which controllers reach each other: the first of controller.listener.names. */
  readonly listenerName: string;
  /** controller.quorum.bootstrap.servers */
  readonly bootstrapServers: readonly ControllerAddress[];
  /** The current voter set. */
  readonly voters: () => readonly Voter[];
}

/** The controllers' addresses, from the voter set. The leader's may also be learned from the leader or other nodes. */
export class AddressBook {
  readonly #options: AddressBookOptions;
  /** The endpoints of the most recently learned leader. */
  #leader: { readonly id: NodeId; readonly endpoints: readonly VoterEndpoint[] } | null = null;

  constructor(options: AddressBookOptions) {
    this.#options = options;
  }

  /** A leader announced its endpoints. */
  learn(leaderId: NodeId, endpoints: readonly VoterEndpoint[]): void {
    if (leaderId >= 0 && leaderId !== this.#options.localId && endpoints.length > 0) {
      this.#leader = { id: leaderId, endpoints };
    }
  }

  /** Records the leader's address as another node reported it for the controller listener. */
  learnAddress(leaderId: NodeId, { host, port }: ControllerAddress): void {
    this.learn(leaderId, [{ name: this.#options.listenerName, host, port }]);
  }

  /**
   * A new voter set supersedes reported addresses. A leader that is being removed keeps its address, since it leads
   * until the removal is committed.
   */
  votersChanged(): void {
    if (this.#options.voters().some(({ id }) => id === this.#leader?.id)) this.#leader = null;
  }

  endpointsOf(id: NodeId): readonly VoterEndpoint[] {
    const { localId, ownEndpoints, voters } = this.#options;
    if (id === localId) return ownEndpoints;
    if (this.#leader?.id === id) return this.#leader.endpoints;
    return voters().find((voter) => voter.id === id)?.endpoints ?? [];
  }

  /** The address to connect to; ids below -1 are the bootstrap servers. Null if it is unknown. */
  addressOf(id: NodeId): ControllerAddress | null {
    const { bootstrapServers, listenerName } = this.#options;
    if (id < -1) return bootstrapServers[-2 - id] ?? null;
    const endpoints = this.endpointsOf(id);
    return endpoints.find(({ name }) => name === listenerName) ?? endpoints[0] ?? null;
  }
}

import type { NodeId } from '../../base/brands.ts';
import type { Voter, VoterEndpoint } from '../../raft/types.ts';

export interface ControllerAddress {
  readonly host: string;
  readonly port: number;
}

export interface AddressBookOptions {
  readonly localId: NodeId;
  /** Where this node's own controller is reached. */
  readonly ownEndpoints: readonly VoterEndpoint[];
  /** The listener by which controllers reach each other: the first of controller.listener.names. */
  readonly listenerName: string;
  /** controller.quorum.bootstrap.servers */
  readonly bootstrapServers: readonly ControllerAddress[];
  /** The voters in force. */
  readonly voters: () => readonly Voter[];
}

/** The addresses of the controllers: from the voter set, and for the leader also from itself or from other nodes. */
export class AddressBook {
  readonly #options: AddressBookOptions;
  /** The endpoints of one leader at a time. */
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

  /** Another node reported the address of the leader, for the listener that it was asked on. */
  learnAddress(leaderId: NodeId, { host, port }: ControllerAddress): void {
    this.learn(leaderId, [{ name: this.#options.listenerName, host, port }]);
  }

  /**
   * The voter set changed: it is newer than the addresses that nodes reported. A leader that is being removed leads
   * until its removal is committed.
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

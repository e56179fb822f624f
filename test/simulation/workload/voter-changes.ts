import type { ChangeVotersRequest, RaftError } from '#engine/raft/types.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { directoryIdOf, voterOf } from '../cluster/setup.ts';

/** A new voter is rejected if it has not caught up within this time. */
const timeoutMs = 3_000;
const invariant = 'acknowledged changes of the voters stay';

/** Asks the quorum leader to add and remove voters (KIP-853), and tracks which changes were acknowledged. */
export class VoterChanges {
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  /** The last acknowledged change. Null if a later request has made the voter set uncertain. */
  #known: ChangeVotersRequest | null = null;
  #asked = 0;

  constructor(cluster: Cluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Requests one change, if there is a leader. */
  act(): void {
    const { leader, setup, world } = this.#cluster;
    const driver = leader?.quorum?.driver;
    if (leader === undefined || driver === undefined) return;
    const id = setup.voters[this.#random.below(setup.voters.length)]!;
    const isVoter = driver.voters.some((voter) => voter.id === id);
    if (isVoter && driver.voters.length === 1) return;
    const request: ChangeVotersRequest = isVoter
      ? { kind: 'remove-voter', voter: { id, directoryId: directoryIdOf(id) }, timeoutMs }
      : { kind: 'add-voter', voter: voterOf(id), ackWhenCommitted: true, timeoutMs };
    this.#known = null;
    const number = ++this.#asked;
    world.trace.note(`${leader.id} is asked to ${request.kind} ${id}`);
    driver.receive(request, (response) => {
      const error: RaftError = response.error;
      world.trace.note(`${request.kind} ${id}: ${error}`);
      world.coverage.count(error === 'none' ? this.#nameOf(request, leader.id) : `voters stay: ${error}`);
      if (error === 'none' && number === this.#asked) this.#known = request;
    });
  }

  /** Checks that, once the cluster is idle, the leader's log reflects the last acknowledged change. */
  check(): void {
    const driver = this.#cluster.leader?.quorum?.driver;
    if (this.#known === null || driver === undefined) return;
    const { kind } = this.#known;
    if (kind === 'update-voter') return;
    const { id } = this.#known.voter;
    const isVoter = driver.voters.some((voter) => voter.id === id);
    if (isVoter === (kind === 'add-voter')) return;
    throw new InvariantViolated(
      invariant,
      `${kind} ${id} was acknowledged, and voters are ${driver.voters.map((each) => each.id)}`,
    );
  }

  #nameOf({ kind, voter }: ChangeVotersRequest, leaderId: number): string {
    if (kind === 'add-voter') return 'voter added';
    return voter.id === leaderId ? 'leader voted out' : 'voter removed';
  }
}

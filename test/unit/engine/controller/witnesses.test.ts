import assert from 'node:assert/strict';
import { test } from 'node:test';
import { distrustMs, Witnesses } from '#engine/controller/witnesses.ts';
import type { BrokerState } from '#engine/metadata/image/states.ts';

const silenceMs = 1600;
const host = (id: number) => ({ id, epoch: 10 * id });

/** The controller is node 1, and cannot reach the host of broker 2. */
class Case {
  readonly witnesses = new Witnesses(1, silenceMs);
  brokers: BrokerState[];
  silent = [host(2)];
  nowMs = 10_000;
  fetchedMs = Number.NEGATIVE_INFINITY;

  constructor(brokerIds: readonly number[], witnessIds: readonly number[]) {
    this.brokers = brokerIds.map((id) => ({ ...host(id), fenced: false }) as BrokerState);
    for (const id of witnessIds) this.reports(id);
  }

  reports(id: number, silent = [host(2)], epoch = host(id).epoch): void {
    this.witnesses.heard(id, epoch, silent, this.nowMs);
  }

  vanished(): number[] {
    const { nowMs, brokers, silent } = this;
    const msSinceFetch = () => nowMs - this.fetchedMs;
    return this.witnesses.unreachable({ nowMs, brokers, silent, msSinceFetch }).map(({ id }) => id);
  }
}

const layouts: readonly (readonly [string, number[], number[], boolean])[] = [
  ['a broker is not fenced in a two-node cluster, which has no witness', [1, 2], [], false],
  ['the broker on the controller’s node does not count as a witness', [1, 2], [1], false],
  ['a broker does not count as a witness of its own failure', [1, 2, 3], [2], false],
  ['one witness is enough to fence a broker in a three-node cluster', [1, 2, 3], [3], true],
  ['the controller does not fence an unreachable broker without a witness', [1, 2, 3], [], false],
  ['a dedicated controller with two brokers needs one witness', [2, 3], [3], true],
  ['a broker is not fenced if only half of the nodes cannot reach it', [1, 2, 3, 4], [3], false],
  ['a broker is fenced if three of five nodes cannot reach it', [2, 3, 4, 5], [3, 4], true],
  ['an unregistered broker does not count as a witness', [1, 2, 3], [4], false],
];

for (const [name, brokers, witnesses, isFenced] of layouts) {
  test(name, () => assert.deepEqual(new Case(brokers, witnesses).vanished(), isFenced ? [2] : []));
}

const doubts: Readonly<Record<string, (given: Case) => unknown>> = {
  'the controller can reach the host': (given) => given.silent.pop(),
  'the witness withdraws its report': (given) => given.reports(3, []),
  'the report is about an earlier registration': (given) => given.reports(3, [{ id: 2, epoch: 5 }]),
  'the report is from an earlier registration': (given) => given.reports(3, [host(2)], 5),
  'the report has expired': (given) => (given.nowMs += silenceMs),
  'the witness is fenced': (given) => (given.brokers[2] = { ...given.brokers[2], fenced: true }),
  'the broker has sent a heartbeat': (given) => given.reports(2, []),
  'the broker has fetched the metadata log': (given) => (given.fetchedMs = given.nowMs - silenceMs + 1),
};

for (const [name, change] of Object.entries(doubts)) {
  test(`a broker is not considered unreachable if ${name}`, () => {
    const given = new Case([1, 2, 3], [3]);
    assert.deepEqual(given.vanished(), [2]);
    change(given);
    assert.deepEqual(given.vanished(), []);
  });
}

test('witness reports are ignored for a while after they fenced a broker, unless it is a new incarnation', () => {
  const given = new Case([1, 2, 3], [3]);
  given.witnesses.recordFenced(given.brokers[1], given.nowMs);
  given.nowMs += distrustMs - 1;
  given.reports(3);
  assert.deepEqual(given.vanished(), []);
  given.nowMs += 1;
  assert.deepEqual(given.vanished(), [2]);
  given.witnesses.recordFenced({ ...given.brokers[1], epoch: 5 }, given.nowMs);
  assert.deepEqual(given.vanished(), [2]);
});

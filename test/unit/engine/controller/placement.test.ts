import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasOnlineDirectory, manualAssignmentProblem, placeReplicas } from '#engine/controller/placement.ts';
import { directoryId } from '#engine/protocol/uuid.ts';
import fc from '../../../support/samples/fast-check.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { brokerRecord, DecisionFixture, directory1 } from '../../../support/worlds/controller-fixture.ts';

interface Broker {
  readonly rack: number;
  readonly fenced: boolean;
}

/** Registers brokers 1 to n, replacing the fixture's registration of broker 1. */
function imageWith(brokers: readonly Broker[]): DecisionFixture {
  const fixture = new DecisionFixture();
  fixture.apply(
    brokers.map(({ rack, fenced }, i) => {
      const record = brokerRecord(i + 1, fenced, i + 1);
      return { ...record, message: { ...record.message, rack: `rack${rack}` } };
    }),
  );
  return fixture;
}

function place(brokers: readonly Broker[], partitions: number, factor: number): readonly (readonly number[])[] {
  const placed = placeReplicas(imageWith(brokers).image.written, partitions, factor, new SeededRandom(1));
  assert.ok('assignments' in placed);
  return placed.assignments;
}

/** The number of occurrences of each ID, sorted by ID. */
function counted(ids: readonly number[]): Map<number, number> {
  const counts = new Map<number, number>();
  for (const id of [...ids].sort((a, b) => a - b)) counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}

const brokers = fc.array(fc.record({ rack: fc.nat(3), fenced: fc.boolean() }), { minLength: 1, maxLength: 9 });

describe('placement', () => {
  it('chooses distinct brokers and an unfenced leader, and spreads replicas over racks', () => {
    fc.assert(
      fc.property(brokers, fc.integer({ min: 1, max: 9 }), fc.nat(), (list, wanted, seed) => {
        const factor = Math.min(wanted, list.length);
        const placed = placeReplicas(imageWith(list).image.written, 20, factor, new SeededRandom(seed));
        if (list.every(({ fenced }) => fenced)) {
          assert.ok('problem' in placed);
          return;
        }
        assert.ok('assignments' in placed);
        const racks = new Set(list.map(({ rack }) => rack)).size;
        for (const replicas of placed.assignments) {
          assert.equal(replicas.length, factor);
          assert.equal(new Set(replicas).size, factor);
          assert.equal(list[replicas[0] - 1].fenced, false);
          const used = new Set(replicas.map((id) => list[id - 1].rack)).size;
          assert.equal(used, Math.min(racks, factor));
        }
      }),
      { numRuns: 200 },
    );
  });

  it('balances leaders and replicas across brokers when racks are of equal size', () => {
    for (const [racks, ofEach] of [
      [1, 3],
      [2, 2],
      [3, 2],
      [3, 3],
      [2, 4],
      [4, 2],
    ]) {
      const list = Array.from({ length: racks * ofEach }, (_, i) => ({ rack: i % racks, fenced: false }));
      for (let factor = 1; factor <= racks; factor++) {
        const placed = place(list, 10 * list.length, factor);
        const equal = (share: number) => new Map(list.map((_, i) => [i + 1, share]));
        assert.deepEqual(counted(placed.map(([leader]) => leader)), equal(10), `${racks} racks of ${ofEach}`);
        assert.deepEqual(counted(placed.flat()), equal(10 * factor), `${racks} racks of ${ofEach}, ${factor} replicas`);
      }
    }
  });

  it('balances leaders within each rack, for any rack layout', () => {
    fc.assert(
      fc.property(brokers, fc.integer({ min: 1, max: 9 }), fc.integer({ min: 1, max: 50 }), (list, wanted, count) => {
        fc.pre(list.some(({ fenced }) => !fenced));
        const led = counted(place(list, count, Math.min(wanted, list.length)).map(([leader]) => leader));
        for (const rack of [0, 1, 2, 3]) {
          const shares = list.flatMap((one, i) => (one.rack === rack && !one.fenced ? [led.get(i + 1) ?? 0] : []));
          if (shares.length > 0) assert.ok(Math.max(...shares) - Math.min(...shares) <= 1, `${shares}`);
        }
      }),
      { numRuns: 200 },
    );
  });

  it("spreads a broker's followers over all brokers of other racks, so that they share its load on failover", () => {
    const list = [0, 1, 2, 0, 1, 2, 0, 1, 2].map((rack) => ({ rack, fenced: false }));
    const placed = place(list, 900, 3);
    for (const [i, { rack }] of list.entries()) {
      const next = counted(placed.filter(([leader]) => leader === i + 1).map(([, second]) => second));
      const others = list.flatMap((one, other) => (one.rack === rack ? [] : [other + 1]));
      assert.deepEqual([...next.keys()], others);
    }
  });
});

describe('placement on a single broker', () => {
  it('draws no random numbers, however many partitions there are', (t) => {
    const random = new SeededRandom(1);
    const { mock } = t.mock.method(random, 'below');
    const placed = placeReplicas(new DecisionFixture().image.written, 3, 1, random);
    assert.deepEqual([placed, mock.callCount()], [{ assignments: [[1], [1], [1]] }, 0]);
  });
});

describe("a replica's directory", () => {
  it('is offline if it is lost, or if its broker is not registered or has only other directories', () => {
    const broker = new DecisionFixture().image.written.broker(1)!;
    const { lost, unassigned, migrating } = directoryId;
    const [other, undecided] = ['4L6g3nShT-eMCtK--X86sw', [unassigned, migrating]];
    const onlineOn = (state: typeof broker | undefined) =>
      [lost, ...undecided, directory1, other].filter((directory) => hasOnlineDirectory(state, directory));
    assert.deepEqual(onlineOn(broker), [...undecided, directory1]);
    assert.deepEqual(onlineOn({ ...broker, logDirs: [] }), [...undecided, directory1, other]);
    assert.deepEqual(onlineOn(undefined), []);
  });
});

describe('a manual assignment', () => {
  it('needs distinct, registered brokers with a directory that is not cordoned', () => {
    const fixture = new DecisionFixture();
    const cordoned = brokerRecord(3, false, 9);
    const message = { ...cordoned.message, cordonedLogDirs: [directory1] };
    fixture.apply([brokerRecord(2, true, 8), { ...cordoned, message }]);
    const problemOf = (replicas: number[], size = -1) => manualAssignmentProblem(fixture.image.written, replicas, size);
    assert.equal(problemOf([2, 1], 2), null);
    assert.match(problemOf([])!, /empty replica list/);
    assert.match(problemOf([1, 4])!, /broker 4, but no such broker/);
    assert.match(problemOf([1, 3])!, /broker 3, but all its log directories are cordoned/);
    assert.match(problemOf([1, 2, 1])!, /broker 1 more than once/);
    assert.match(problemOf([1], 2)!, /not consistent with previous partitions/);
  });
});

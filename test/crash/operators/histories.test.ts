/**
 * Runs histories of operators' actions on real nodes, and compares them with Apache Kafka's recorded outcomes.
 * `MILLRACE_HISTORIES=combined-7,sole` chooses histories or topologies, and `MILLRACE_KEEP_DATA=1` keeps their files.
 */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { isInSlice, sliceTurn } from '../../support/samples/seeds.ts';
import { actionGroups, scriptedActions } from './actions.ts';
import { describeHistory, type History, histories, historiesNamed } from './histories.ts';
import { Oracle } from './oracle.ts';
import { type PreparedCluster, prepareCluster } from './preparation.ts';
import { MillraceProduct } from './products.ts';
import { recordedOutcomeOf } from './recorded-outcomes.ts';
import { type HistoryResult, runHistory } from './run-history.ts';
import { nodeIdsOf, type Topology, topologies } from './topologies.ts';

const recordCommand = 'node test/crash/operators/record.ts';
const maxWarningCount = 5;
const maxWarningLength = 700;
/** Histories of different topologies run at the same time, because they mostly wait. */
const concurrency = 3;

/** A node costs about 1.4 s of CPU time in each history. With this many, three turns cover the largest topology. */
const maxRoutineNodeCount = 48;

/** A routine run prepares at most one topology, and continues with its histories where its previous run has stopped. */
function dueHistories(): readonly History[] {
  const due = topologies.filter((_, index) => isInSlice(index));
  if (due.length === topologies.length) return histories;
  return due.flatMap((topology) => {
    const all = historiesNamed([topology.name]);
    const count = Math.floor(maxRoutineNodeCount / nodeIdsOf(topology).length);
    const first = (sliceTurn * count) % all.length;
    return [...all.slice(first), ...all.slice(0, first)].slice(0, count);
  });
}

/** The exits, and the last warnings of each node, without repetitions. */
function diagnosisOf({ outputs, exits }: HistoryResult): string[] {
  return [...outputs].flatMap(([id, output]) => {
    const warnings = (output.match(/^(.*"level":"(warn|error|fatal)"|format error).*$/gm) ?? [])
      .filter((line) => !/stalled|stalling|have no effect/.test(line))
      .map((line) => line.replace(/"(stack|time|thread)":"([^"\\]|\\.)*",?/g, '').slice(0, maxWarningLength));
    const state = exits.has(id) ? `has exited with ${exits.get(id)}` : 'is running';
    return [`node ${id} ${state}`, ...[...new Set(warnings)].slice(-maxWarningCount).map((line) => `  ${line}`)];
  });
}

function declareHistories(topology: Topology, chosen: readonly History[]): void {
  const product = new MillraceProduct();
  let prepared: Promise<PreparedCluster> | undefined;
  after(() => product.close());
  for (const history of chosen) {
    test(`${history.name}: ${describeHistory(history)}`, async (t) => {
      const apache = recordedOutcomeOf(history);
      assert.ok(apache, `this history is not recorded; run ${recordCommand}`);
      const oracle = new Oracle(history, apache);
      prepared ??= prepareCluster(product, topology);
      const result = await runHistory(product, await prepared, history, oracle, oracle.properties);
      t.diagnostic(`Millrace serves ${result.served.size} partitions, and Apache Kafka ${apache.served.size}`);
      for (const excuse of oracle.excusesOf(result)) t.diagnostic(`Millrace waits, because ${excuse}`);
      const violations = oracle.violationsOf(result);
      if (violations.length > 0) assert.fail([...violations, ...diagnosisOf(result)].join('\n'));
    });
  }
}

test('every action is in a history, and every history is recorded', () => {
  const used = new Set(histories.flatMap(({ steps }) => steps.map(({ action }) => action)));
  const actions = [...Object.values(actionGroups).flat(), ...scriptedActions];
  assert.deepEqual(
    actions.filter((action) => !used.has(action)),
    [],
  );
  const unrecorded = histories.filter((history) => !recordedOutcomeOf(history)).map(({ name }) => name);
  assert.ok(unrecorded.length === 0, `${unrecorded.join(' ')} are new or have changed; run ${recordCommand}`);
});

describe('wherever Apache Kafka comes back, Millrace comes back', { concurrency }, () => {
  const names = process.env.MILLRACE_HISTORIES?.split(',');
  const chosen = names ? historiesNamed(names) : dueHistories();
  for (const [topology, group] of Map.groupBy(chosen, (history) => history.topology))
    describe(topology.name, { concurrency: 1 }, () => declareHistories(topology, group));
});

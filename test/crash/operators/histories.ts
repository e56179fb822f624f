/** The histories: how a cluster stops, what is then done to which nodes, and in which order they start. */
import assert from 'node:assert/strict';
import { pick, pickWeighted, SeededRandom } from '../../support/samples/seeded-random.ts';
import { type Action, actionGroups, scriptedActions } from './actions.ts';
import { nodeIdsOf, type Topology, topologies } from './topologies.ts';

type Ending = 'clean stop' | 'kill -9' | 'power failure';

interface Step {
  readonly action: Action;
  readonly nodes: readonly number[];
}

export interface History {
  /** The topology and a number, such as `combined-7`. */
  readonly name: string;
  readonly topology: Topology;
  readonly ending: Ending;
  readonly steps: readonly Step[];
  /** The nodes of a wave start together, and more than a broker session after the previous wave. Others are absent. */
  readonly waves: readonly (readonly number[])[];
}

export function describeHistory({ topology, ending, steps, waves }: History): string {
  const absent = nodeIdsOf(topology).filter((id) => !waves.flat().includes(id));
  return [
    ending,
    ...steps.map(({ action, nodes }) => `${action.name} on ${nodes}`),
    `start ${waves.join(' then ')}${absent.length > 0 ? ` without ${absent}` : ''}`,
  ].join('; ');
}

const allActions = Object.values(actionGroups).flat();

/** The topology, the ending, the waves, and the nodes of each action. A digit is a node ID. */
type Script = readonly [string, Ending, string, Readonly<Record<string, string>>];

/** These histories are common in practice, or have once kept a cluster down. */
const scripts: readonly Script[] = [
  ['single', 'clean stop', '1', { 'format with the same cluster ID': '1', 'remove quorum-state': '1' }],
  ['single', 'clean stop', '1', { 'remove the oldest .log files': '1' }],
  ['single', 'kill -9', '1', { 'restore a hot copy with older segments': '1' }],
  ['standalone', 'clean stop', '1', { 'rm -rf DIR/* and format with another cluster ID': '1' }],
  ['combined', 'clean stop', '123', { 'format with the same cluster ID': '123', 'remove quorum-state': '123' }],
  ['combined', 'power failure', '12', { 'remove quorum-state': '12' }],
  ['combined', 'clean stop', '123', { 'rm -rf DIR/* and format with another cluster ID': '123' }],
  ['combined', 'clean stop', '123', { 'remove the oldest .log files of offsets': '123' }],
  ['combined', 'kill -9', '123', { 'restore a hot copy with older segments': '123' }],
  ['combined', 'clean stop', '12 3', { 'restore an old cold copy': '1', 'restore a recent cold copy': '2' }],
  ['combined', 'clean stop', '12 3', { 'rm -rf DIR/* and format with the same cluster ID': '12' }],
  ['dynamic', 'kill -9', '123', { 'remove quorum-state': '123' }],
  ['dynamic', 'clean stop', '123', { 'remove everything and format without initial controllers': '2' }],
  ['sole', 'clean stop', '14 23', { 'restore a recent cold copy': '4' }],
  ['sole', 'power failure', '1 23', {}],
  ['sole', 'power failure', '1 34', {}],
  ['sole', 'clean stop', '1234', { 'restore an old cold copy': '1' }],
  ['sole', 'clean stop', '1234', { 'restore an old cold copy': '1234' }],
  ['dedicated', 'clean stop', '12345', { 'remove quorum-state': '12345' }],
  ['dedicated', 'kill -9', '12345', { 'restore a hot copy with older segments': '12345' }],
  ['dedicated', 'clean stop', '12345', { 'remove the metadata folder': '123' }],
];

/** These follow the random histories of their topology, which therefore keep their names. */
const laterScripts: readonly Script[] = [
  ['single', 'kill -9', '1', { 'mount the volume again without the last writes': '1' }],
  ['single', 'clean stop', '1', { 'copy in two passes, first while running': '1' }],
  ['single', 'kill -9', '1', { 'copy in two passes, first while stopped': '1' }],
  ['single', 'clean stop', '1', { 'remove the oldest segments under the running node': '1' }],
  ['single', 'clean stop', '1', { 'remove the indexes under the running node': '1' }],
  ['combined', 'kill -9', '123', { 'mount the volume again without the last writes': '1' }],
  ['combined', 'clean stop', '123', { 'copy in two passes, first while running': '123' }],
  ['combined', 'clean stop', '123', { 'remove the oldest segments under the running node': '123' }],
  ['combined', 'clean stop', '123', { 'remove the newest .log file under the running node': '2' }],
];

function scriptedHistory([, ending, waves, steps]: Script): Omit<History, 'name' | 'topology'> {
  const idsOf = (digits: string): number[] => [...digits].map(Number);
  return {
    ending,
    waves: waves.split(' ').map(idsOf),
    steps: Object.entries(steps).map(([name, nodes]) => {
      const action = [...allActions, ...scriptedActions].find((each) => each.name === name);
      assert.ok(action, `there is an action "${name}"`);
      return { action, nodes: idsOf(nodes) };
    }),
  };
}

function shuffled<T>(random: SeededRandom, items: readonly T[]): T[] {
  const left = [...items];
  return items.map(() => left.splice(random.below(left.length), 1)[0]);
}

/** Chooses one node, all but one, or all, among the nodes of one role or of both. */
function drawNodes(random: SeededRandom, topology: Topology, { needs }: Action): number[] {
  const { brokers, controllers } = topology;
  const isForBrokers = needs === 'broker' || needs === 'clean stop';
  const candidates = isForBrokers ? brokers : pick(random, [controllers, brokers, nodeIdsOf(topology)]);
  const count = pick(random, [1, Math.max(1, candidates.length - 1), candidates.length]);
  return shuffled(random, candidates).slice(0, count).sort();
}

function drawWaves(random: SeededRandom, topology: Topology): number[][] {
  const [first, ...others] = shuffled(random, nodeIdsOf(topology));
  if (others.length === 0) return [[first]];
  // Nothing could be served without a sole controller.
  const mayBeAbsent = topology.controllers.length > 1 || !topology.controllers.includes(first);
  const orders = {
    together: [[first, ...others]],
    early: [[first], others],
    late: [others, [first]],
    staggered: [[first], others.slice(0, -1), others.slice(-1)],
    absent: mayBeAbsent ? [others] : [others, [first]],
  };
  const order = pickWeighted(random, { together: 8, early: 2, late: 4, staggered: 2, absent: 4 });
  return orders[order].map((wave) => wave.toSorted());
}

/** The number of histories of each topology, including those of `scripts`. */
const counts: Readonly<Record<string, number>> = {
  single: 34,
  standalone: 14,
  combined: 38,
  dynamic: 22,
  sole: 34,
  dedicated: 26,
};

/** The seed is fixed, because Apache Kafka's outcomes are recorded. Every action is dealt before any is dealt again. */
function generateHistories(): History[] {
  const random = new SeededRandom(1);
  const deck: Action[] = [];
  const deal = (fits: (action: Action) => boolean): Action => {
    if (!deck.some(fits)) deck.push(...shuffled(random, [...allActions, ...actionGroups.restores]));
    return deck.splice(deck.findIndex(fits), 1)[0];
  };
  const draw = (topology: Topology): Omit<History, 'name' | 'topology'> => {
    const ending = pickWeighted(random, { 'clean stop': 2, 'kill -9': 1, 'power failure': 1 });
    const fits = ({ needs }: Action): boolean =>
      (needs !== 'clean stop' || ending === 'clean stop') && (needs !== 'dynamic quorum' || topology.isDynamic);
    const actions = random.oneIn(3) ? [deal(fits), deal(fits)] : [deal(fits)];
    const steps = actions.map((action) => ({ action, nodes: drawNodes(random, topology, action) }));
    return { ending, steps, waves: drawWaves(random, topology) };
  };
  return topologies.flatMap((topology) => {
    const [scripted, later] = [scripts, laterScripts].map((all) =>
      all.filter(([name]) => name === topology.name).map(scriptedHistory),
    );
    const first = Array.from({ length: counts[topology.name] }, (_, at) => scripted[at] ?? draw(topology));
    return [...first, ...later].map((history, at) => ({ name: `${topology.name}-${at + 1}`, topology, ...history }));
  });
}

export const histories: readonly History[] = generateHistories();

/** Takes names of histories or of topologies, or `all`. */
export function historiesNamed(names: readonly string[]): History[] {
  const hasName = (history: History, name: string): boolean =>
    [history.name, history.topology.name, 'all'].includes(name);
  for (const name of names)
    assert.ok(
      histories.some((history) => hasName(history, name)),
      `there is a history ${name}`,
    );
  return histories.filter((history) => names.some((name) => hasName(history, name)));
}

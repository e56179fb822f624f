/** The output of `millrace group rebalances`. */
import type { NamedMembers, PastRebalance } from '#engine/protocol/group-calls.ts';
import type { CommonOptions, Row } from '../context.ts';

type Cause = 'timedOut' | 'left' | 'joined' | 'other';

/** In order of precedence, because a member that timed out or left also counts as joined when it returns. */
const causes: readonly Cause[] = ['timedOut', 'left', 'joined', 'other'];
const minCauseFraction = 0.3;

const because: Readonly<Record<Cause, string>> = {
  timedOut: 'because members timed out',
  left: 'because members left',
  joined: 'because members joined',
  other: 'although no member joined or left',
};

const advice: Readonly<Record<Cause, string>> = {
  timedOut:
    'A member that does not poll or join in time is taking too long to process its records. Give it fewer (max.poll.records) or more time (max.poll.interval.ms). A member that sends no heartbeat was killed, paused or cut off from the network.',
  left: 'Find out why these processes exit. A member with a group.instance.id can be restarted without a rebalance.',
  joined: 'This is normal while processes start. If it continues, find out why they keep restarting.',
  other: 'Subscriptions or partition counts are changing.',
};

/** The likely cause, in a few sentences. */
export function explain(group: string, rebalances: readonly PastRebalance[]): string[] {
  const [first] = rebalances;
  const last = rebalances.at(-1);
  if (first === undefined || last === undefined) return [`${group}: no rebalance since its coordinator was started`];
  const found = rebalances.map(causeOf);
  const timesOf = (cause: Cause): number => found.filter((each) => each === cause).length;
  const cause = causes.find((each) => timesOf(each) >= minCauseFraction * found.length)!;
  const minutes = Math.ceil((last.atMs - first.atMs) / 60_000);
  const count = found.length === 1 ? '1 rebalance' : `${found.length} rebalances within ${minutes} min`;
  return [
    `${group}: ${count}, ${timesOf(cause)} of them ${because[cause]}${suspectClientText(cause, rebalances)}`,
    advice[cause],
    '',
  ];
}

/** The client that is named most often, if one stands out. */
function suspectClientText(cause: Cause, rebalances: readonly PastRebalance[]): string {
  if (cause === 'other') return '';
  const times = new Map<string, number>();
  for (const client of rebalances.flatMap((each) => each[cause].names.map(clientOf))) {
    times.set(client, (times.get(client) ?? 0) + 1);
  }
  const [max] = [...times].sort(([, a], [, b]) => b - a);
  return max === undefined || max[1] === 1 ? '' : `, most often ${max[0]} (${max[1]} times)`;
}

export function rebalanceRows(rebalances: readonly PastRebalance[], format: CommonOptions['format']): Row[] {
  const isTable = format === 'table';
  return rebalances.map(({ atMs, protocol, epochOrGeneration, reason, joined, left, timedOut }) => ({
    time: new Date(atMs).toISOString(),
    protocol,
    generation: epochOrGeneration,
    joined: isTable ? membersText(joined) : joined.names,
    left: isTable ? membersText(left) : left.names,
    timedOut: isTable ? membersText(timedOut) : timedOut.names,
    reason: isTable ? withShortIds(reason) : reason,
  }));
}

function causeOf(rebalance: PastRebalance): Cause {
  return causes.find((cause) => cause !== 'other' && rebalance[cause].count > 0) ?? 'other';
}

const uuid = /([0-9a-f]{8})-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;

/** Members that use the consumer protocol have Kafka's shorter UUID form. */
const uuidAtEnd = /-([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[\w-]{22})$/;

/** Each process gets a new uuid, so only the client id identifies an application over restarts. */
const clientOf = (member: string): string => member.replace(uuidAtEnd, '');

/** The first digits of a uuid are enough to recognise a member. */
const withShortIds = (text: string): string => text.replace(uuid, '$1');

const shownMembers = 2;

function membersText({ count, names }: NamedMembers): string | null {
  if (count === 0) return null;
  const shown = names.slice(0, shownMembers).map(withShortIds).join(', ');
  return count > shownMembers ? `${shown} and ${count - shownMembers} more` : shown;
}

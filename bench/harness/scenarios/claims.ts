/** Workloads for which figures of Apache Kafka have been published. Those figures come from other hardware. */

import { CommandError } from '#features/common/command-error.ts';
import { countText } from '#features/common/text/count-text.ts';
import { defaultWorkload, type Workload } from '../load/workload.ts';
import type { Runner, Scenario } from './runner.ts';

export interface PublishedClaim extends Scenario {
  /** What `--only` matches. */
  readonly id: string;
}

const linkedIn: Workload = {
  ...defaultWorkload,
  recordBytes: 100,
  batchBytes: 8192,
  partitions: 6,
  replicas: 3,
  acks: 1,
  isIdempotent: false,
};

function produceClaim(id: string, name: string, published: string, workload: Partial<Workload>): PublishedClaim {
  const all = { ...linkedIn, producers: 1, ...workload };
  return { id, name, kind: 'produce', workload: all, published: `LinkedIn, 2014: ${published} records/s` };
}

function consumeClaim(id: string, name: string, published: string, consumers: number): PublishedClaim {
  const workload = { ...linkedIn, acks: -1, producers: 3, consumers };
  return { id, name, kind: 'consume', workload, published: `LinkedIn, 2014: ${published} records/s` };
}

const claims: readonly PublishedClaim[] = [
  produceClaim('producer', 'One producer, one replica', '821,557', { replicas: 1 }),
  produceClaim('producer-acks-1', 'One producer, three replicas, acks=1', '786,980', {}),
  produceClaim('producer-acks-all', 'One producer, three replicas, acks=all', '421,823', { acks: -1 }),
  produceClaim('producers-3', 'Three producers, three replicas, acks=1', '2,024,032', { producers: 3 }),
  consumeClaim('consumer', 'One consumer', '940,521', 1),
  consumeClaim('consumers-3', 'Three consumers', '2,615,968', 3),
  {
    id: 'latency-2000',
    name: 'End-to-end latency',
    kind: 'end-to-end',
    // LinkedIn did not publish the rate.
    workload: { ...linkedIn, replicas: null, producers: 1, consumers: 1, rate: 2000 },
    published: 'LinkedIn, 2014: 2 ms at p50, 3 ms at p99, 14 ms at p99.9',
  },
  {
    id: 'streams',
    name: 'Four producers and four consumers at the same time',
    kind: 'end-to-end',
    workload: { ...defaultWorkload, partitions: 100, batchBytes: 65_536 },
    published: 'Confluent, 2020: 605 MB/s on three nodes',
  },
];

/** Throws CommandError if no claim matches. */
export function claimsMatching(text: string): PublishedClaim[] {
  const exact = claims.filter(({ id }) => id === text);
  const chosen = exact.length > 0 ? exact : claims.filter(({ id }) => id.includes(text));
  if (chosen.length === 0) throw new CommandError(`no claim has "${text}" in its name; --list shows them`);
  return chosen;
}

export async function measureClaims(runner: Runner, chosen: readonly PublishedClaim[]): Promise<void> {
  const { targets, warnings } = runner.session;
  const brokers = Math.min(...targets.map(({ facts }) => facts.brokers));
  runner.session.monitor.expectSteps(chosen.filter(({ workload }) => (workload.replicas ?? 1) <= brokers).length);
  for (const claim of chosen) {
    const needed = claim.workload.replicas ?? 1;
    if (needed <= brokers) await runner.add(claim);
    else warnings.push(`${claim.name}: skipped, because it needs ${countText(needed, 'broker')}.`);
  }
}

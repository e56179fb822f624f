/** The latency of a small topic, alone and beside one other tenant at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchTarget } from '../cluster/target.ts';
import { type TenantName, tenantNames } from '../flags.ts';
import { defaultWorkload, type Workload } from '../load/workload.ts';
import { formatNumber } from '../results/figures.ts';
import type { Figures } from '../results/report.ts';
import { summaryOf } from '../results/summary.ts';
import { runRound } from './round.ts';
import type { Runner } from './runner.ts';
import { TenantClient } from './tenant-client.ts';
import { type Tenant, type TenantLoad, tenants } from './tenants.ts';

const workload: Workload = {
  ...defaultWorkload,
  recordBytes: 500,
  partitions: 3,
  producers: 1,
  consumers: 1,
  rate: 200,
};
/** A tenant below this fraction of its target rate counts as slowed down. */
const minRateShare = 0.8;

export interface NeighbourFlags {
  readonly only?: readonly TenantName[];
  readonly intensity: number;
  /** Replaces the rate of the tenant `reconnects`. */
  readonly reconnectRate?: number;
}

export async function measureNeighbours(
  runner: Runner,
  { only = tenantNames, intensity, reconnectRate }: NeighbourFlags,
): Promise<void> {
  runner.session.monitor.expectSteps(1 + new Set(only).size);
  await runner.add({ name: 'A small topic alone', kind: 'end-to-end', workload });
  const chosen = { ...tenants, reconnects: reconnectsAt(reconnectRate) };
  for (const name of new Set(only)) await measureWithTenant(runner, chosen[name], intensity);
}

/** Another rate gets another title, so that `compare` does not take the two for the same measurement. */
function reconnectsAt(rate = tenants.reconnects.rate): Tenant {
  const usual = tenants.reconnects;
  return rate === usual.rate
    ? usual
    : { ...usual, rate, title: `${usual.title} of ${formatNumber(rate)} connections/s` };
}

async function measureWithTenant(runner: Runner, tenant: Tenant, intensity: number): Promise<void> {
  const { targets, warnings } = runner.session;
  const name = `Beside ${tenant.title}${intensity === 1 ? '' : `, at intensity ${intensity}`}`;
  const rate = intensity * tenant.rate;
  await using stack = new AsyncDisposableStack();
  const clients = new Map<BenchTarget, TenantClient>(
    targets.map((target) => [target, stack.use(new TenantClient(target))]),
  );
  const round: typeof runRound = async (context, target, plan) => {
    const client = clients.get(target)!;
    // Operations in flight at the end of the round may write a little more.
    const load = await tenant.prepare(client, { context, plan, intensity, amount: rate * plan.seconds + 1 });
    const outcome = await runRound(context, target, {
      ...plan,
      beside: (ended) => drive(tenant, load, rate, plan.seconds, ended),
    });
    await load.finish?.();
    return outcome;
  };
  const seconds = runner.timing.seconds * (tenant.roundFactor ?? 1);
  const measurements = await runner.add({ name, kind: 'end-to-end', workload, seconds, round });
  for (const [index, client] of [...clients.values()].entries()) {
    const reached = summaryOf(measurements[index])[tenant.figure];
    if (reached < minRateShare * rate)
      client.warnings.add(
        `the tenant only reached a rate of ${formatNumber(reached)} instead of ${formatNumber(rate)}.`,
      );
    for (const text of client.warnings) warnings.push(`${name} on ${measurements[index].cluster}: ${text}`);
    await client.topics.delete();
  }
}

/** Starts the tenant's operations at a fixed rate, so that two clusters are offered the same load. */
async function drive(
  tenant: Tenant,
  load: TenantLoad,
  rate: number,
  seconds: number,
  ended: AbortSignal,
): Promise<Figures> {
  const intervalMs = (1000 * (load.amountPerOperation ?? 1)) / rate;
  const startMs = performance.now();
  let [started, amount] = [0, 0];
  const work = async (): Promise<void> => {
    while (!ended.aborted && started * intervalMs < 1000 * seconds) {
      const number = started++;
      await sleep(Math.max(0, startMs + number * intervalMs - performance.now()));
      await load.operation(number);
      amount += load.amountPerOperation ?? 1;
    }
  };
  await Promise.all(Array.from({ length: tenant.concurrency }, work));
  return { [tenant.figure]: amount / Math.max(seconds, (performance.now() - startMs) / 1000) };
}

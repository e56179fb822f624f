/** Executes the steps of a plan, and waits until the cluster shows them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { digests } from '#engine/io/digests.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { ScramClient } from '#engine/security/sasl/scram-client.ts';
import { clientSettings } from '../common/connect.ts';
import { LeaseDenied, type WithLease } from '../common/lease/cluster-lease.ts';
import type { Lease } from '../common/lease/lease.ts';
import type { PrintLine } from '../common/print-line.ts';
import { readPropertiesFile } from '../common/properties-file.ts';
import { namesText } from '../common/text/names-text.ts';
import { printable } from '../common/text/printable.ts';
import type { DesiredState } from './desired-state.ts';
import { makePlan } from './kinds.ts';
import type { Difference, PlanContext, Sources, Step } from './steps.ts';

export interface PlanOptions {
  readonly server: string;
  readonly commandConfig?: string;
  readonly prune?: true;
  readonly pruneProtected?: true;
  readonly setSecrets?: true;
}

/** How long brokers may take to show what the controller has accepted. */
export const settling = { attempts: 40, pauseMs: 250 };

export function planContextOf(declared: DesiredState, sources: Sources, options: PlanOptions): PlanContext {
  const properties =
    options.commandConfig === undefined ? new Map<string, string>() : readPropertiesFile(options.commandConfig);
  const settings = { ...clientSettings(properties), bootstrap: options.server, clientId: 'millrace-apply' };
  const jaas = settings.authenticate === undefined ? undefined : properties.get('sasl.jaas.config');
  return {
    ...sources,
    declared,
    setsSecrets: options.setSecrets === true,
    ownUser: jaas === undefined ? undefined : parseJaas(jaas)[0]?.options.get('username'),
    prunesProtected: options.pruneProtected === true,
    prunes: options.prune === true,
    noteKept: options.prune ? sources.note : () => {},
    authenticates: loginTester(settings),
  };
}

export function changesOf(steps: readonly Step[]): Difference[] {
  return steps.flatMap(({ changes }) => changes);
}

export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** The lease is taken before the first change, so a rejection leaves the cluster as it was. */
export async function executeLeased(steps: readonly Step[], withLease: WithLease, tell: PrintLine): Promise<void> {
  const leased = steps.filter(({ needsLease }) => needsLease);
  if (leased.length === 0) return execute(steps, tell);
  try {
    await withLease(async (lease) => {
      for (const step of leased) await step.check?.();
      await execute(steps, tell, lease);
    });
  } catch (error) {
    if (!(error instanceof LeaseDenied)) throw error;
    // Alter on the cluster is enough for a reassignment, and existing pipelines may have no more than that.
    tell(`note: replicas are reassigned without the cluster's lease: ${error.text}`);
    await execute(steps, tell);
  }
}

async function execute(steps: readonly Step[], tell: PrintLine, lease?: Lease): Promise<void> {
  for (const [at, step] of steps.entries()) {
    try {
      if (step.needsLease) await lease?.confirm();
      await step.execute();
    } catch (error) {
      const made = pluralize(changesOf(steps.slice(0, at)).length, 'change');
      const failed = namesText(step.changes.map(({ kind, name }) => printable(`${kind} ${name}`)));
      tell(
        `Stopped after ${made}; ${failed} may be partially changed. Run the command again to apply the remaining ` +
          'changes.',
      );
      throw error;
    }
  }
}

/** Waits until the changes are visible, so that the next command in a script sees them. */
export async function waitForConvergence(planning: PlanContext): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const left = await firstDifference(planning);
    if (left === undefined) return;
    if (attempt === settling.attempts) return planning.note(left);
    await sleep(settling.pauseMs);
  }
}

async function firstDifference(planning: PlanContext): Promise<string | undefined> {
  try {
    const [left] = changesOf((await makePlan({ ...planning, note: () => {}, noteKept: () => {} })).steps);
    return left && `${left.kind} ${left.name} still differs: ${left.details.join('; ')}`;
  } catch (error) {
    // Brokers learn of a new or deleted topic at different times.
    if (!(error instanceof KafkaError) || error.code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error;
    return `the cluster still differs between its brokers: ${error.message}`;
  }
}

function loginTester(settings: ConnectSettings): PlanContext['authenticates'] {
  return async (name, mechanism, password) => {
    if (settings.authenticate === undefined) return undefined;
    const login = async () => new ScramClient(mechanism, { name, password, isToken: false }, digests);
    try {
      await (await connect({ ...settings, authenticate: login })).close();
      return true;
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === errorCode.UNSUPPORTED_SASL_MECHANISM) return undefined;
      if (error.code === errorCode.SASL_AUTHENTICATION_FAILED) return false;
      throw error;
    }
  };
}

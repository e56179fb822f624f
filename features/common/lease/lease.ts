/**
 * The cluster-wide lease of commands that reassign replicas or stop nodes. A command writes its claim and reads it back;
 * it holds the lease if no other live claim is visible then. Of two commands, the later one always sees the earlier one.
 */

import { KafkaError, NoResponse } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '../command-error.ts';
import type { ClaimChange, ClaimStore, LeaseClaim } from './claims.ts';
import { holderText, type LeaseHolder } from './holder.ts';

/** A claim expires once another command has seen it unchanged for this long while the cluster accepted writes. */
export const leaseExpiryMs = 30_000;
const renewEveryMs = 3000;
const pollMs = 500;
const readBackPauseMs = 20;
const readBackTimeoutMs = 10_000;
/** For a write that fails while a node restarts. */
const retryTimeoutMs = 60_000;
const releaseTimeoutMs = 15_000;
/** Most waits end before a message would help. */
const silentMs = 1000;

export interface LeaseEnvironment {
  readonly store: ClaimStore;
  /** A monotonic clock that approximates epoch milliseconds. It is never compared with another machine's clock. */
  nowMs(): number;
  /** Ends early when the signal is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  randomBelow(bound: number): number;
  hasExited(holder: LeaseHolder): boolean;
}

export interface LeaseRequest {
  readonly holder: LeaseHolder;
  /** How long to wait for the lease. With null, acquisition fails as soon as the holder is known to be alive. */
  readonly waitMs: number | null;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Another command has taken the lease over. Reassignments and throttles are now that command's to finish. */
export class LeaseLost extends CommandError {}

function isTransient(error: unknown): error is Error {
  if (error instanceof KafkaError) return error.isRetriable || error.code === errorCode.BROKER_NOT_AVAILABLE;
  return error instanceof NoResponse && error.reason !== 'closed';
}

/** One command's use of the lease. */
export class Lease {
  private readonly environment: LeaseEnvironment;
  private readonly request: LeaseRequest;
  /** For each competing claim: how long it has been unchanged, and whether a renewal was ever observed. */
  private watched = new Map<string, { renewal: number | null; sinceMs: number; isAlive: boolean }>();
  /** Own claims that may exist. Each attempt has a new id, so a delayed write cannot restore a revoked claim. */
  private readonly written = new Set<string>();
  private id = '';
  private renewal = 0;
  private lastRenewal: Promise<unknown> = Promise.resolve();

  private constructor(environment: LeaseEnvironment, request: LeaseRequest) {
    this.environment = environment;
    this.request = request;
  }

  /** Acquires the lease, renews it during the work, and releases it. Throws CommandError and KafkaError. */
  static async hold<T>(environment: LeaseEnvironment, request: LeaseRequest, work: (lease: Lease) => Promise<T>) {
    const lease = new Lease(environment, request);
    const ended = new AbortController();
    let renewing: Promise<unknown> = Promise.resolve();
    try {
      await lease.acquire();
      renewing = lease.keepRenewing(ended.signal);
      return await work(lease);
    } finally {
      ended.abort();
      await renewing;
      await lease.release();
    }
  }

  /**
   * Call this before each change to the cluster: after it, no other command gets the lease for `leaseExpiryMs`. Throws
   * LeaseLost, KafkaError and NoResponse.
   */
  confirm(): Promise<void> {
    return this.retry(retryTimeoutMs, () => this.renew());
  }

  private async acquire(): Promise<void> {
    const { environment } = this;
    const { waitMs, signal, say } = this.request;
    const startMs = environment.nowMs();
    for (let said = ''; !signal.aborted; ) {
      const obstacle = await this.attempt().catch((error: unknown) => {
        if (!isTransient(error)) throw error;
        // The holder may be unable to renew for the same reason, for example while it restarts the only controller.
        this.watched.clear();
        return error.message;
      });
      if (obstacle === null) return;
      const waitedMs = environment.nowMs() - startMs;
      if (waitedMs >= (waitMs ?? leaseExpiryMs + retryTimeoutMs)) {
        throw new CommandError(`Gave up after ${Math.ceil(waitedMs / 1000)} s of waiting for the lease: ${obstacle}.`);
      }
      if (obstacle !== said && waitedMs >= silentMs) {
        say(`Waiting for the cluster's lease: ${obstacle}.`);
        said = obstacle;
      }
      // The jitter breaks the tie between two commands that both withdrew their claims.
      await environment.sleep(pollMs / 2 + environment.randomBelow(pollMs), signal);
    }
    throw new CommandError('Interrupted while waiting for the lease.');
  }

  /** Returns the reason for waiting, or null if the lease was acquired. */
  private async attempt(): Promise<string | null> {
    const { store, randomBelow } = this.environment;
    await this.withdraw();
    await store.probe();
    const others = this.watch(await store.read());
    const alive = others.find(
      ({ id, holder }) => holder !== null && this.watched.get(id)!.isAlive && !this.isExpired(id, holder),
    );
    if (alive !== undefined && this.request.waitMs === null) {
      const rule = 'Only one command at a time reassigns replicas or stops nodes';
      throw new CommandError(
        `${holderText(alive.holder)} holds the cluster's lease. ${rule}; wait until it has ended.`,
      );
    }
    const blocking = others.find(({ id, holder }) => !this.isExpired(id, holder));
    if (blocking !== undefined) return `${holderText(blocking.holder)} holds it`;
    // Revoke the expired claims. Either a holder sees the revocation at its next renewal, or the reads below see that
    // renewal.
    for (const { id } of others) await store.write(id, { holder: null });
    this.id = Array.from({ length: 3 }, () => randomBelow(2 ** 30).toString(36)).join('-');
    this.written.add(this.id);
    // Apache Kafka lists the claims of one metadata batch in any order, so only a second write proves a complete view.
    for (const change of [{ holder: this.request.holder }, {}]) {
      const claims = await this.writeAndRead(change);
      const isUnchanged = (claim: LeaseClaim): boolean =>
        others.some(({ id, renewal }) => id === claim.id && renewal === claim.renewal);
      if (claims.every((claim) => (claim.id === this.id ? claim.holder !== null : isUnchanged(claim)))) continue;
      await this.withdraw();
      return 'another command claimed it at the same moment';
    }
    for (const { id, holder } of others) {
      await store.write(id, { holder: null, renewal: null });
      if (holder !== null) this.request.say(`The lease of ${holderText(holder)} has expired.`);
    }
    return null;
  }

  private watch(claims: readonly LeaseClaim[]): readonly LeaseClaim[] {
    const sinceMs = this.environment.nowMs();
    this.watched = new Map(
      claims.map(({ id, renewal }) => {
        const before = this.watched.get(id);
        return [id, before?.renewal === renewal ? before : { renewal, sinceMs, isAlive: before !== undefined }];
      }),
    );
    return claims;
  }

  private isExpired(id: string, holder: LeaseHolder | null): boolean {
    const { nowMs, hasExited } = this.environment;
    return nowMs() - this.watched.get(id)!.sinceMs >= leaseExpiryMs || (holder !== null && hasExited(holder));
  }

  /** Returns the claims from a broker that has applied this write, and therefore all earlier ones. */
  private async writeAndRead(change: ClaimChange): Promise<LeaseClaim[]> {
    const { store, nowMs, sleep } = this.environment;
    this.renewal = Math.max(this.renewal + 1, Math.floor(nowMs()));
    await store.write(this.id, { ...change, renewal: this.renewal });
    for (const endMs = nowMs() + readBackTimeoutMs; nowMs() < endMs; await sleep(readBackPauseMs)) {
      const claims = await store.read();
      if (claims.some(({ id, renewal }) => id === this.id && renewal === this.renewal)) return claims;
    }
    throw new NoResponse('timeout', 'the broker does not show the claim that the controller has accepted');
  }

  /** Renewals are serialized, because each waits to read back its own value. */
  private renew(): Promise<void> {
    const renewOnce = async (): Promise<void> => {
      const claims = await this.writeAndRead({});
      if (claims.some(({ id, holder }) => id === this.id && holder !== null)) return;
      const why = `this command could not renew it for ${leaseExpiryMs / 1000} s`;
      throw new LeaseLost(`Stopped: another command has taken over the cluster's lease, because ${why}.`);
    };
    const renewed = this.lastRenewal.then(renewOnce, renewOnce);
    this.lastRenewal = renewed;
    return renewed;
  }

  /** A failure does not abort the work, which may have to restart a stopped node. The next `confirm` throws it. */
  private async keepRenewing(ended: AbortSignal): Promise<void> {
    for (let pauseMs = renewEveryMs; ; ) {
      await this.environment.sleep(pauseMs, ended);
      if (ended.aborted) return;
      try {
        await this.renew();
        pauseMs = renewEveryMs;
      } catch (error) {
        if (!isTransient(error)) return this.request.say(`The lease is no longer renewed. ${(error as Error).message}`);
        pauseMs = pollMs;
      }
    }
  }

  private async withdraw(): Promise<void> {
    for (const id of this.written) {
      await this.environment.store.write(id, { holder: null, renewal: null });
      this.written.delete(id);
    }
  }

  private async release(): Promise<void> {
    try {
      await this.retry(releaseTimeoutMs, () => this.withdraw());
    } catch (error) {
      if (!(error instanceof KafkaError || error instanceof NoResponse)) throw error;
      this.request.say(`The lease could not be released, and will expire automatically: ${error.message}`);
    }
  }

  private async retry(timeoutMs: number, action: () => Promise<void>): Promise<void> {
    const { nowMs, sleep } = this.environment;
    for (const endMs = nowMs() + timeoutMs; ; await sleep(pollMs)) {
      try {
        return await action();
      } catch (error) {
        if (!isTransient(error) || nowMs() >= endMs) throw error;
      }
    }
  }
}

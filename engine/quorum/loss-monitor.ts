/** Reports what a node waits for, and lost metadata. Operators respond with files, because such a node serves no requests. */

import type { Clock, Timer } from '../base/clock.ts';
import type { Disk } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { ReasonedError } from '../base/reasoned-error.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import type { Conflict, Obstacle } from '../raft/types.ts';
import type { CommitCheckpoint } from './commit-checkpoint.ts';
import { lostMetadataText, waitText } from './loss-texts.ts';
import type { MetadataConflict } from './metadata-conflict.ts';
import { lossMarkerName, metadataLogDirectory } from './raft-startup.ts';

export const lossConsentPath = `${metadataLogDirectory}/accept-loss`;
const checkIntervalMs = 1000;
/** If the other controllers run, they have elected a leader by then. */
const checksBeforeWarning = 12;

/** The node must end, because its files or those of the controllers have to be restored. */
export class RestoreNeededError extends ReasonedError<Obstacle['kind']> {
  override readonly name = 'RestoreNeededError';
}

export function lossMarkerBytes(disk: Disk): Uint8Array {
  return utf8(`${lostMetadataText(disk.root)}\n`);
}

export interface LossMonitorOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly commits: CommitCheckpoint;
  readonly conflict: MetadataConflict;
  /** Whether the loss marker existed at startup. */
  readonly hasMarker: boolean;
  hasLoss(): boolean;
  isSoleVoter(): boolean;
  /** Whether this process has heard from a leader. */
  hasJoined(): boolean;
  accepted(): void;
  failed(error: unknown): void;
}

export class LossMonitor {
  readonly #options: LossMonitorOptions;
  #timer: Timer | undefined;
  #isWatching = false;
  #isClosed = false;
  #obstacle: Obstacle | null = null;
  /** The message about the obstacle. It is empty while the copies of a conflict are being read. */
  #text = '';
  #checks = 0;
  #logged = '';
  #marker: 'absent' | 'writing' | 'present';

  constructor(options: LossMonitorOptions) {
    this.#options = options;
    this.#marker = options.hasMarker ? 'present' : 'absent';
  }

  get hasLostMetadata(): boolean {
    return this.#marker !== 'absent';
  }

  get warnings(): string[] {
    const { root } = this.#options.disk;
    const waits = this.#text === '' ? [] : [this.#text];
    return this.hasLostMetadata ? [...waits, lostMetadataText(root)] : waits;
  }

  start(): void {
    const { disk, logger } = this.#options;
    if (this.hasLostMetadata) logger.warn({}, lostMetadataText(disk.root));
    this.#watch();
  }

  obstacleChanged(obstacle: Obstacle | null): void {
    const { disk, conflict, isSoleVoter, failed } = this.#options;
    this.#obstacle = obstacle;
    this.#text = obstacle !== null && 'cause' in obstacle ? waitText(obstacle, disk.root) : '';
    // Consent must now apply to this wait. The files that conflicted may have been replaced since.
    if (this.#text !== '') conflict.unmark();
    if (obstacle === null || obstacle.kind === 'absent-voters') return;
    if (!('cause' in obstacle)) this.#refuseLeader(obstacle).catch(failed);
    else if (obstacle.kind === 'longer-on-broker' && isSoleVoter())
      failed(new RestoreNeededError(obstacle.kind, this.#text));
    else this.#logObstacle();
  }

  /** Rejects with RestoreNeededError if the node must end. */
  async #refuseLeader(obstacle: Conflict): Promise<void> {
    const { conflict, commits, hasJoined } = this.#options;
    const text = await conflict.describe(obstacle);
    // A broker that is running goes on serving its partitions, as it does without any controller.
    const keepsRunning = obstacle.kind === 'older-leader' && hasJoined();
    if (this.#isClosed || this.#obstacle === null) return;
    await conflict.mark(text);
    if (!keepsRunning) {
      // The next process must know what is committed, or it would follow that leader.
      await new Promise<void>((resolve) => commits.close(resolve));
      throw new RestoreNeededError(obstacle.kind, text);
    }
    if (this.#obstacle === obstacle) this.#text = text;
    this.#logObstacle();
  }

  recordsLost(endOffset: number): void {
    const { disk, logger, failed } = this.#options;
    logger.error({ endOffset }, lostMetadataText(disk.root));
    if (this.#marker === 'writing') return;
    this.#marker = 'writing';
    disk.replaceFile(lossMarkerName, lossMarkerBytes(disk), (error) => {
      this.#marker = 'present';
      if (error !== null) failed(error);
      else this.#watch();
    });
  }

  epochReused(epoch: number, firstOffset: number, endOffset: number): void {
    this.#options.logger.warn(
      { epoch, firstOffset, endOffset },
      'truncated the metadata log, because the controllers were restored or emptied, and have used one of its epochs again. Check the latest changes of topics, configs and ACLs',
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #logObstacle(): void {
    // Waiting for the other controllers is a normal part of a first start.
    const isRoutine = this.#obstacle?.kind === 'absent-voters' && this.#obstacle.cause === 'empty-disk';
    if (this.#text !== '' && this.#text !== this.#logged)
      this.#options.logger[isRoutine ? 'warn' : 'error']({}, this.#text);
    this.#logged = this.#text;
  }

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#check();
  }

  #check(): void {
    const { clock, hasLoss } = this.#options;
    this.#isWatching = !this.#isClosed && (hasLoss() || this.hasLostMetadata);
    if (!this.#isWatching) return;
    this.#checks = this.#obstacle === null ? 0 : this.#checks + 1;
    if (this.#checks >= checksBeforeWarning) this.#logObstacle();
    this.#checkConsent(() =>
      this.#checkMarker(() => {
        this.#timer = clock.schedule(checkIntervalMs, () => this.#check());
      }),
    );
  }

  #checkConsent(next: () => void): void {
    const { disk, logger, hasLoss, accepted, failed } = this.#options;
    this.#lookFor(lossConsentPath, hasLoss(), (exists) => {
      if (exists) {
        logger.warn({}, 'the loss of metadata was accepted; this controller takes part in elections again');
        accepted();
        disk.remove(lossConsentPath, (error) => error === null || failed(error));
      }
      next();
    });
  }

  #checkMarker(next: () => void): void {
    const isPresent = this.#marker === 'present';
    this.#lookFor(lossMarkerName, isPresent, (exists) => {
      if (isPresent && !exists && this.#marker === 'present') this.#marker = 'absent';
      next();
    });
  }

  #lookFor(path: string, isWanted: boolean, done: (exists: boolean) => void): void {
    const { disk, failed } = this.#options;
    if (this.#isClosed) return;
    if (!isWanted) done(false);
    else
      disk.size(path, (error, sizeBytes) => {
        if (this.#isClosed) return;
        if (error !== null) failed(error);
        else done(sizeBytes >= 0);
      });
  }
}

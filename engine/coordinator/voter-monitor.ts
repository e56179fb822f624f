import type { NodeId } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { hostAndPort } from '../base/host-address.ts';
import type { Logger } from '../base/logger.ts';
import { type LocalQuorumView, type MissingVote, missingVote } from '../quorum/missing-vote.ts';
import type { RaftOptions } from '../raft/types.ts';
import { quoted } from './first-start.ts';

export interface VoterMonitorOptions extends Pick<RaftOptions, 'autoJoin' | 'replacesVoter'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly place: () => LocalQuorumView & { readonly leaderId: NodeId };
  /** The configuration file. */
  readonly file: string | undefined;
}

const checkIntervalMs = 1000;
/** A node that joins automatically must first catch up with the log. */
const checksBeforeWarning = { byCommand: 5, byItself: 60 } as const;

/** Warns after startup if this controller is not a voter, and explains how to add it. */
export class VoterMonitor {
  private readonly options: VoterMonitorOptions;
  private timer: Timer | undefined;
  private checks = 0;
  private hasWarned = false;
  private isJoining = false;

  constructor(options: VoterMonitorOptions) {
    this.options = options;
  }

  start(): void {
    this.timer = this.options.clock.schedule(checkIntervalMs, () => {
      if (!this.isSettled()) this.start();
    });
  }

  close(): void {
    this.timer?.cancel();
  }

  /** Once a controller has been a voter, only an administrator can remove it, so monitoring ends. */
  private isSettled(): boolean {
    const { logger, place, autoJoin = false, replacesVoter = false } = this.options;
    const seen = place();
    if (seen.leaderId < 0 || seen.voters.length === 0) return false;
    const missing = missingVote(seen);
    if (missing === null) {
      if (this.hasWarned) logger.info({}, 'this controller is now a voter');
      return true;
    }
    this.checks += 1;
    this.isJoining ||= autoJoin || (replacesVoter && missing.former !== null);
    if (this.hasWarned || this.checks < checksBeforeWarning[this.isJoining ? 'byItself' : 'byCommand']) return false;
    this.hasWarned = true;
    logger.warn({}, this.adviceFor(missing, seen));
    return false;
  }

  private adviceFor(
    { former }: MissingVote,
    { voters, leaderId, local }: ReturnType<VoterMonitorOptions['place']>,
  ): string {
    const [endpoint] = voters.find(({ id }) => id === leaderId)?.endpoints ?? [];
    const leader = endpoint === undefined ? 'HOST:PORT' : hostAndPort(endpoint.host, endpoint.port);
    const tool = `bin/kafka-metadata-quorum.sh --bootstrap-controller ${leader}`;
    const add = `${tool} --command-config ${quoted(this.options.file ?? 'FILE')} add-controller`;
    if (former === null) return `this controller is not a voter in the metadata quorum. To add it, run: ${add}`;
    const remove = `${tool} remove-controller --controller-id ${local.id} --controller-directory-id ${former}`;
    return (
      'this controller is not a voter in the metadata quorum, which still lists its former directory: the cluster ' +
      `may become unavailable if another controller fails. Run: ${remove} && ${add}`
    );
  }
}

import type { NodeId } from '../../base/brands.ts';
import type { ComparedLog } from '../comparing/lookup-queue.ts';
import type { PeerLogs } from '../comparing/peer-logs.ts';
import type { CopyReservation, SpaceVerdict } from './copy-space.ts';

/** A replica that is replicated again from another one, its *source*. */
export interface NewCopy {
  readonly log: ComparedLog;
  readonly peers: PeerLogs | undefined;
  readonly source: NodeId;
  /** A source that does not tell its size, such as Apache Kafka, is taken to be as large as the old copy. */
  readonly oldBytes: number;
  readonly reason?: string;
  /** What the log tells the operator if the copy does not fit. */
  readonly lacking: string;
}

/** Reserves as much space as the source's log has. False means that the caller must try again later. */
export async function reserveNewCopy(reservation: CopyReservation, copy: NewCopy): Promise<boolean> {
  const { log, peers, source, oldBytes, reason, lacking } = copy;
  const sourceBytes = await peers?.sizeOf(source, log);
  if (sourceBytes === 'later' || !log.isCurrent) return false;
  const verdict = await new Promise<SpaceVerdict>((done) => reservation.reserve(sourceBytes ?? oldBytes, done));
  reservation.report(verdict, { partition: log.partition.name, reason }, lacking);
  return verdict === 'reserved';
}

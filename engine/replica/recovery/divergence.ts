/**
 * Which of two diverging logs has the committed records. The later epoch does not tell, because a leader also commits
 * records of an earlier one. A replica that was in sync can tell from its own log, but one that has lost its disk cannot.
 */
import type { NodeId } from '../../base/brands.ts';
import { truncationOffsetFor } from '../common/replicated-batches.ts';
import type { ComparedLog } from '../comparing/lookup-queue.ts';
import type { PeerEnd, PeerLogs } from '../comparing/peer-logs.ts';

export type Divergence =
  /** The peer has nothing committed that this log lacks. */
  | { readonly kind: 'none' }
  /** A request has failed. */
  | { readonly kind: 'unknown' }
  /** Either log may be the committed one. */
  | { readonly kind: 'undecided' }
  /** The peer's is the committed one, so this log and those of `losers` are not, from `offset` on. */
  | { readonly kind: 'lost'; readonly offset: number; readonly losers: readonly NodeId[] };

/** Only a high watermark beyond the divergence proves anything. `ends` has the peers that are not ahead of this log. */
export async function divergenceFrom(
  node: NodeId,
  compared: ComparedLog,
  ends: ReadonlyMap<NodeId, PeerEnd>,
  peers: PeerLogs,
): Promise<Divergence> {
  const { log } = compared.partition;
  const isPrefix = ({ offset, epoch }: PeerEnd): boolean =>
    offset <= log.highWatermark ||
    (epoch ?? -1) < 0 ||
    (offset <= log.logEndOffset && log.epochs.forOffset(offset - 1) === epoch);
  const end = ends.get(node)!;
  if (log.logEndOffset === log.logStartOffset || isPrefix(end)) return { kind: 'none' };
  const agreeing = [...ends].filter(([, each]) => isPrefix(each));
  const [theirs, ...ours] = await Promise.all(
    [[node, end] as const, ...agreeing].map(([id, { offset }]) => peers.probe(id, compared, offset, -1)),
  );
  if (!compared.isCurrent || [theirs, ...ours].some(({ errorCode }) => errorCode !== 0)) return { kind: 'unknown' };
  // The logs may diverge earlier than this, which only makes a proof harder.
  const offset = Math.min(end.offset - 1, truncationOffsetFor(log, end.epoch!, end.offset));
  if ([log, ...ours].some(({ highWatermark }) => highWatermark > offset)) return { kind: 'none' };
  if (theirs.highWatermark <= offset) return { kind: 'undecided' };
  return { kind: 'lost', offset, losers: agreeing.filter(([, each]) => each.offset > offset).map(([id]) => id) };
}

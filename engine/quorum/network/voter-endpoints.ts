import { isWritable } from '../../protocol/utf8.ts';
import type { VoterEndpoint } from '../../raft/types.ts';

/** A voter's endpoints from a request; null if they would not fit in a VotersRecord. */
export function voterEndpoints(listeners: readonly VoterEndpoint[]): VoterEndpoint[] | null {
  if (!listeners.every(({ name, host }) => isWritable(name) && isWritable(host))) return null;
  return listeners.map(({ name, host, port }) => ({ name, host, port }));
}

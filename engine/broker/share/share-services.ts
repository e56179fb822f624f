import type { ThreadIndex } from '../../base/brands.ts';
import type { SharePartitionRequest, ShareResponses } from '../../protocol/share-calls.ts';
import type { ShareSessions } from './share-sessions.ts';

/** What ShareFetch and ShareAcknowledge need from their shard. */
export interface ShareServices {
  readonly sessions: ShareSessions;
  /** `onResponse` may be called at once. It gets undefined if the other shard died before it could respond. */
  ask<Request extends SharePartitionRequest>(
    owner: ThreadIndex,
    request: Request,
    onResponse: (response: ShareResponses[Request['step']] | undefined) => void,
  ): void;
  /** A session has ended with its connection. */
  countEviction(): void;
  /** The group's record lock duration. */
  lockMsOf(groupId: string): number;
}

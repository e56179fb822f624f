import { maxCommitHoldMs } from '../../protocol/private-api-keys.ts';
import type { HandlerOf } from '../handler.ts';
import { listTransactions } from '../handlers/66-list-transactions.ts';

/**
 * HoldCommits: delays new commits of the transactions that this broker coordinates, so that a backup can take a
 * consistent point. The response is that of ListTransactions, which shows the backup what is still committing.
 */
export const handleHoldCommits: HandlerOf<'ListTransactions'> = (request, context, services, respond) =>
  listTransactions(Math.min(request.holdCommitsMs!, maxCommitHoldMs))(request, context, services, respond);

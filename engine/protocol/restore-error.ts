import type { RestoreBatchesResponse } from './generated/write-txn-markers-response.js';

export function restoreError(errorCode: number, errorMessage: string | null = null): RestoreBatchesResponse {
  return { errorCode, errorMessage, endOffset: -1, isReplicated: false };
}

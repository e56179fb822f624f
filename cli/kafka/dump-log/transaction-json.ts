import { recordShapes } from '#engine/protocol/generated/record-shapes.js';
import type { TransactionLogValue } from '#engine/protocol/generated/transaction-log-value.js';
import { transactionStates } from '#engine/protocol/transaction-calls.ts';
import { JsonText, messageJson } from '../../kit/message-json.ts';

/** Shows the status by name, or as a quoted number if it is unknown. */
export function transactionJson(version: number, message: object): string {
  const value = message as TransactionLogValue;
  const status = transactionStates[value.transactionStatus] ?? value.transactionStatus;
  const shown = { ...value, transactionStatus: new JsonText(`"${status}"`) };
  return messageJson(recordShapes.TransactionLogValue, version, shown);
}

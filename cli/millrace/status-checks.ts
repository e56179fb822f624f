/** The checks whose findings `millrace status` prints as warnings. */
import type { Client } from '../../client/client.ts';
import type { Obstacle } from '../doctor/advice.ts';

export interface StatusCheck {
  /** Completes the sentence "Could not check …". */
  readonly subject: string;
  /** May throw KafkaError, NoAnswer and CommandError; `status` then reports that the check did not run. */
  readonly run: (client: Client) => Promise<Obstacle[]>;
}

export const statusChecks: readonly StatusCheck[] = [];

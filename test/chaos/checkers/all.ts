import type { Finding, History } from '../history.ts';
import { duplicates } from './duplicates.ts';
import { losses } from './losses.ts';
import { offsets } from './offsets.ts';
import { order } from './order.ts';
import { phantoms } from './phantoms.ts';
import { polls } from './polls.ts';
import { replicas } from './replicas.ts';

/** Runs the non-transactional checks of Jepsen's Kafka workload, and compares the replicas' log files. */
export function checkHistory(history: History): Finding[] {
  return [losses, duplicates, offsets, order, polls, phantoms, replicas].flatMap((check) => check(history));
}

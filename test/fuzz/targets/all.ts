import type { FuzzTarget } from '../support/target.ts';
import { batchesTarget } from './batches.ts';
import { claimChecksTarget } from './claim-checks.ts';
import { fetchResponsesTarget } from './fetch-responses.ts';
import { journalsTarget } from './journals.ts';
import { logFilesTarget } from './log-files.ts';
import { metadataFilesTarget } from './metadata-files.ts';
import { recordFormatsTarget } from './record-formats.ts';
import { requestsTarget } from './requests.ts';
import { revocationFilesTarget } from './revocation-files.ts';
import { saslMessagesTarget } from './sasl-messages.ts';
import { smallFilesTarget } from './small-files.ts';

export const fuzzTargets: readonly FuzzTarget[] = [
  requestsTarget('broker', 38),
  requestsTarget('controller', 10),
  batchesTarget,
  fetchResponsesTarget,
  smallFilesTarget,
  saslMessagesTarget,
  logFilesTarget,
  metadataFilesTarget,
  recordFormatsTarget,
  journalsTarget,
  revocationFilesTarget,
  claimChecksTarget,
];

import type { Client } from '#client/client.ts';
import type { Payloads } from '../shared/payloads.ts';
import type { BackupSettings } from './backups.ts';
import type { TopicHistory } from './history/topic-history.ts';
import type { MaintenanceRuns } from './maintenance/runs.ts';
import type { TrafficSample } from './traffic.ts';

export interface ConsoleServices {
  readonly client: () => Promise<Client>;
  /** The gateway's own client. What it reads must be checked against the caller's permissions. */
  readonly ownClient: () => Promise<Client>;
  readonly clusterName?: string | undefined;
  readonly payloads: Payloads;
  readonly version: string;
  readonly schemasTopic: string;
  /** See `AccessSettings`. */
  readonly hasSubjectAcls?: boolean | undefined;
  /** Empty if the gateway is not part of a broker. */
  readonly traffic: readonly TrafficSample[];
  readonly history: TopicHistory;
  readonly runs: MaintenanceRuns;
  readonly backups: BackupSettings;
  readonly caller: () => CurrentCaller;
}

/** The caller of the current request. */
export interface CurrentCaller {
  /** Null if callers do not authenticate. */
  readonly user: string | null;
  /** If false, the gateway rejects all of this caller's mutating requests. */
  readonly mayChange: boolean;
  /** The logout method, or null without a session. */
  readonly logsOut: 'open-id' | 'basic' | null;
}

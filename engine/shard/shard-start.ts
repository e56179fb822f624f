import type { NodeId, PartitionRow } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { Checksum, Compression } from '../base/codec.ts';
import type { Digests } from '../base/digests.ts';
import type { HostLookup } from '../base/host-address.ts';
import type { LogLevels } from '../base/log-levels.ts';
import type { Logger } from '../base/logger.ts';
import type { Patterns } from '../base/patterns.ts';
import type { Random } from '../base/random.ts';
import type { RecordWalk } from '../base/record-walk.ts';
import type { CertificateExpiry, StoreWarning } from '../base/tls.ts';
import type { ApiHandler } from '../broker/api.ts';
import type { BrokerServices, CheckStores } from '../broker/services.ts';
import type { ConnectionMoves } from '../connections/moved-connection.ts';
import type { AssignedPartitions, AssignmentTask } from '../groups/consumer/assign/types.ts';
import type { TaskAssignment, TaskTargets } from '../groups/streams/sticky.ts';
import type { CleaningJobs } from '../log/compaction/cleaning-request.ts';
import type { NewJournal } from '../log/journal/journal-file.ts';
import type { VerifySegment } from '../log/scrub/verification.ts';
import type { MetadataDescription } from '../metadata/columns/shared-metadata.ts';
import type { ClusterView } from '../metadata/delta.ts';
import type { ClientPush } from '../protocol/client-push.ts';
import type { MirrorThreadCalls } from '../protocol/mirror-report.ts';
import type { LastStop } from '../replica/common/broker-restart.ts';
import type { BatchJobs, CheckpointFiles } from '../replica/common/host.ts';
import type { LogDirectory } from '../replica/common/log-directory.ts';
import type { OpenLog } from '../security/audit.ts';
import type { EventLog } from '../security/event-log.ts';
import type { NodeClientsOptions } from '../security/sasl/node-clients.ts';
import type { TokenChecker } from '../security/sasl/oauth-server.ts';
import type { ValidatorSettings } from '../security/sasl/oauth-settings.ts';
import type { ControlCodec } from '../threads/mesh.ts';
import type { ReplicationRates } from '../threads/shared-rate.ts';
import type { ThreadMemory } from '../threads/thread-memory.ts';
import type { Connect } from './partitions/broker-connection.ts';
import type { GetVolumeSpace } from './partitions/log-directory-views.ts';
import type { ShardTier, ShardTierParts } from './remote/shard-tier.ts';
import type { OverridesDecoder } from './shard-config.ts';

/** A shard's startup parameters, as plain data and shared memory. */
export interface ShardStart {
  readonly nodeId: NodeId;
  /** The maximum number of shards of the node. */
  readonly shards: number;
  /** The shard replaces one that died. */
  readonly isRestarted?: boolean;
  /** Set if the node is already serving, because the shard's first image then opens logs before `Shard.recover`. */
  readonly lastStop?: LastStop | undefined;
  readonly memory: ThreadMemory;
  readonly metadata: MetadataDescription;
  readonly metrics: SharedArrayBuffer;
  readonly heapBudget: SharedArrayBuffer;
  readonly memoryShortage: SharedArrayBuffer;
  readonly nodeTotals: SharedArrayBuffer;
  readonly cleanerSlots: SharedArrayBuffer;
  readonly replicationRates: ReplicationRates;
  readonly moveShares: SharedArrayBuffer;
  readonly connectionCounts: SharedArrayBuffer;
  readonly connectionRate: SharedArrayBuffer;
  readonly quotaCells: SharedArrayBuffer;
  readonly knownClients: SharedArrayBuffer;
  readonly schemaIds: SharedArrayBuffer;
  /** The base of relative paths in the configuration. */
  readonly workingDirectory?: string;
  /** The number of connections for which the process has file descriptors. */
  readonly connectionCeiling: number;
  /** The memory that the process may use. */
  readonly memoryBytes: number;
  readonly pulses: SharedArrayBuffer;
  readonly properties: ReadonlyMap<string, string>;
  readonly cluster: ClusterView;
}

/** A shard's injected dependencies. */
export interface ShardEnvironment {
  readonly clock: Clock;
  /** The clock of share locks and transaction timeouts, if a test can advance it; otherwise `clock`. */
  readonly expiryClock?: Clock;
  /** Wraps each request handler. Only test nodes set it. */
  readonly wrapHandler?: (handler: ApiHandler, services: BrokerServices) => ApiHandler;
  /** See `LogEnvironment.checksAllInvariants`. */
  readonly checksAllInvariants?: boolean;
  /** A monotonic clock that is the same for all threads; `clock` need not be. */
  readonly sharedMs: () => number;
  readonly random: Random;
  readonly logger: Logger;
  /** The logger for messages that clients can trigger. */
  readonly clientLog: Logger;
  readonly events?: EventLog;
  /** How long routine events are collected for one log line. */
  readonly logSummaryMs?: number;
  readonly logLevels: LogLevels;
  readonly checksum: Checksum;
  readonly compression: Compression;
  /** The native implementation, or its equivalent in JavaScript. */
  readonly recordWalk: RecordWalk | undefined;
  readonly codec: ControlCodec;
  readonly decodeOverrides: OverridesDecoder;
  readonly defer: (run: () => void) => void;
  /** Native wake-ups between threads. Without them, turns use `defer` and threads wait with `Atomics.waitAsync`. */
  readonly wakeUps?: WakeUps | undefined;
  /** See `Slices`. */
  readonly stepsPerSlice?: () => number;
  readonly jobs: BatchJobs & CleaningJobs;
  readonly directories: readonly LogDirectory[];
  /** Called when all appends of a turn have been handed to the directories. */
  readonly appended?: () => void;
  /** Gives a connection to another shard; absent if connections stay on the shard that accepted them. */
  readonly giveConnection?: ConnectionMoves['give'];
  readonly volumeSpace?: GetVolumeSpace;
  /** The version reported to other brokers. */
  readonly softwareVersion?: string;
  readonly softwareCommit?: string | null;
  /** The certificates that the node uses. */
  readonly certificates?: () => readonly CertificateExpiry[];
  readonly storeWarnings?: () => readonly StoreWarning[];
  /** Without it, every regular expression of a client is refused. */
  readonly patterns?: Patterns;
  /** Without it, key stores and trust stores that are set dynamically are accepted without being read. */
  readonly checkStores?: CheckStores | undefined;
  /** Computes assignments of large consumer groups on a background thread. Without it, the shard does that itself. */
  readonly assignPartitions?: (
    assignor: string,
    task: AssignmentTask,
  ) => Promise<ReadonlyMap<string, AssignedPartitions>>;
  /** Like `assignPartitions`, for streams groups. */
  readonly assignTasks?: (input: TaskAssignment) => Promise<TaskTargets>;
  /** Verifies a segment on a background thread. Without it, the shard does that itself. */
  readonly verifySegment?: VerifySegment;
  /**
   * When a directory was last renamed or had its entries changed; null if that is unknown. Its modification time does not
   * do, because an idle log that has just become a stray log would seem old.
   */
  readonly directoryChangedMs?: (absolutePath: string) => Promise<number | 'link' | null>;
  /** Looks up hosts that the configuration names; absent if names are not looked up. */
  readonly lookUp?: HostLookup;
  /** Connects to other brokers; without it nothing is replicated from them. */
  readonly connect?: Connect;
  /**
   * Asks for the checkpoint files to be written; `Shard.checkpointed` reports completion. Without it no checkpoint
   * files are written.
   */
  readonly askForCheckpoints?: (which: CheckpointFiles) => void;
  /** Asks for a journal in the log directory with this index. Without one, each durable log is flushed by itself. */
  readonly createJournal?: (directory: number, done: (journal: NewJournal | null) => void) => void;
  /** Schedules a report to the controller that a log cannot be opened. */
  readonly logLost: (row: PartitionRow) => void;
  /** Passes the metrics of a client to the thread that serves metrics. */
  readonly clientPushed?: (push: ClientPush) => void;
  /** Creates the shard's side of tiered storage; absent if that is disabled. */
  readonly tier?: (parts: ShardTierParts) => ShardTier;
  /** Absent if the node cannot run the mirror thread. */
  readonly mirrorThread?: MirrorThreadCalls;
  readonly digests: Digests;
  /** Creates a listener's OAuth token validator. */
  readonly tokenChecker: (settings: ValidatorSettings) => TokenChecker;
  /** Fetches this node's own OAuth token. */
  readonly fetchToken: NodeClientsOptions['fetchToken'];
  readonly kerberos: NodeClientsOptions['kerberos'];
  /** Opens a log of JSON lines; without it there is no audit log. */
  readonly openLog?: OpenLog;
  readonly fatal: (error: unknown) => void;
  /** How the thread's event loop spent its time since it began. */
  readonly loopTimes?: () => LoopTimes;
}

export interface WakeUps {
  /** Calls `woken` whenever a thread wakes this one with the returned token. */
  readonly onWake: (woken: () => void) => number;
  readonly wake: (token: number) => void;
  /** Runs a turn after the pending events. */
  readonly deferTurn: (run: () => void) => void;
}

export interface LoopTimes {
  readonly busyMs: number;
  readonly idleMs: number;
  /** The thread's CPU time and its waits for writer threads. Unlike `busyMs`, it leaves out its own waits for a core. */
  readonly cpuMs: number;
  /** See `SaturationTimer`. */
  readonly saturatedMs: number;
}

import type { PartitionRow } from '../base/brands.ts';
import type { CertificateExpiry, StoreWarning, TlsMaterial } from '../base/tls.ts';
import type { LeavingConnection, MovedConnection } from '../connections/moved-connection.ts';
import type { PublisherMessage } from '../metadata/delta.ts';
import type { LastStop } from '../replica/common/broker-restart.ts';
import type { CheckpointFiles } from '../replica/common/host.ts';
import type { LogDirectory } from '../replica/common/log-directory.ts';
import type { LinkMessage } from '../threads/link.ts';
import type { HandoffCommand, HandoffReport } from './handoff/handoff-messages.ts';
import type { ShardStart } from './shard-start.ts';

/** The part of a message port that a shard needs. */
export interface ShardPort {
  /** `transfer`: parts of the message whose ownership passes to the receiver. */
  postMessage(message: ShardReport, transfer?: readonly PassedSocket[]): void;
  on(event: 'message', listener: (command: ShardCommand) => void): unknown;
  close(): void;
}

/** An accepted Node socket, which a message can transfer to another thread. */
export type PassedSocket = object;

/** The arguments of a shard's resident task. */
export interface ShardTask {
  readonly start: ShardStart;
  readonly directories: readonly ShardDirectory[];
  /** The budget while only the home shards are running. */
  readonly descriptorBudget: number;
  /** The number of background threads that all shards share. */
  readonly backgroundThreads: number;
  /** The cores that the node may use. */
  readonly cores: number;
  /** The memory that the `ClientLog`s of all threads share. */
  readonly clientLines: SharedArrayBuffer;
  /** The buffer of the node's `LogLevels`. */
  readonly logLevels: SharedArrayBuffer;
  /** By listener name, for all listeners with TLS, including those of other nodes. */
  readonly tls: ReadonlyMap<string, TlsMaterial>;
  readonly certificates: readonly CertificateExpiry[];
  readonly storeWarnings: readonly StoreWarning[];
  /** The OAuth key sets that shards have fetched so far, as JSON by URL. */
  readonly providerKeys: ReadonlyMap<string, string>;
  /** Carries the messages that cannot use a ring: shared memory buffers and lifecycle commands. */
  readonly port: ShardPort;
}

export interface ShardDirectory {
  readonly path: string;
  readonly isClean: boolean;
  readonly crash?: LogDirectory['crash'];
  /** One shared word: whether the directory is online. */
  readonly state: SharedArrayBuffer;
  /** One shared word: the number of logs in the directory. */
  readonly logs: SharedArrayBuffer;
}

export interface ShardListener {
  readonly name: string;
  /** The address to bind. An empty one stands for all addresses of both families. */
  readonly host: string;
  readonly port: number;
  readonly reusePort: boolean;
}

/** Coordinator to shard. */
export type ShardCommand =
  | PublisherMessage
  | HandoffCommand
  /** Opens those of the listeners that are not open yet, and reports on each. */
  | { readonly kind: 'listen'; readonly listeners: readonly ShardListener[]; readonly backlog: number }
  /** Closes a listener and its connections. */
  | { readonly kind: 'closeListener'; readonly listener: string }
  /** New connections use these certificates. */
  | { readonly kind: 'certificates'; readonly listener: string; readonly material: TlsMaterial }
  | {
      readonly kind: 'expiries';
      readonly certificates: readonly CertificateExpiry[];
      readonly storeWarnings: readonly StoreWarning[];
    }
  /** A connection that another shard accepted or served, counted as this one's: a descriptor, and the name of its listener. */
  | {
      readonly kind: 'adopt';
      readonly fd: number;
      readonly address: string;
      readonly listener: string;
      readonly moved?: MovedConnection;
      /** For an already encrypted connection, the offer that holds its TLS state. */
      readonly tlsOffer?: number;
    }
  /** Like `adopt`, for a socket transferred in the message. */
  | { readonly kind: 'receive'; readonly socket: PassedSocket; readonly address: string; readonly listener: string }
  /** Moves the connections with these ids (`Peer.id`) to the shard `to`, each as soon as it can. */
  | { readonly kind: 'moveConnections'; readonly to: number; readonly ids: readonly number[] | 'all' }
  | { readonly kind: 'link'; readonly message: LinkMessage }
  | { readonly kind: 'renewLink'; readonly link: ShardStart['memory']['mesh']['links'][number] }
  /** The checkpoint files now reflect the shared columns as of the request. */
  | { readonly kind: 'checkpointed'; readonly which: CheckpointFiles }
  /**
   * Every log's location is in the shared columns now. `directoryIds`: the ids of the log directories, as far as they
   * are known.
   */
  | {
      readonly kind: 'recover';
      readonly directoryIds: readonly (string | undefined)[];
      readonly lastStop: LastStop;
    }
  | { readonly kind: 'close' };

/** Shard to coordinator. */
export type ShardReport =
  | HandoffReport
  | { readonly kind: 'ready'; readonly threadId: number }
  | { readonly kind: 'link'; readonly message: LinkMessage }
  | { readonly kind: 'segmentsAdded'; readonly number: number }
  | { readonly kind: 'deltaApplied'; readonly imageOffset: number; readonly isFull: boolean }
  /** Asks for the checkpoint files to be written; `checkpointed` confirms it. At most one of each kind is in flight. */
  | { readonly kind: 'checkpoint'; readonly which: CheckpointFiles }
  /** The log of this row cannot be opened, although its directory works. */
  | { readonly kind: 'logLost'; readonly row: PartitionRow }
  | { readonly kind: 'providerKeys'; readonly url: string; readonly keys: string }
  | { readonly kind: 'listening'; readonly listener: string }
  /** `reason`: see BindError. */
  | {
      readonly kind: 'listenFailed';
      readonly listener: string;
      readonly message: string;
      readonly reason: string | undefined;
    }
  | { readonly kind: 'linkRenewed'; readonly thread: number }
  /** The descriptor of an `adopt` is not needed any more. */
  | { readonly kind: 'adopted'; readonly fd: number }
  /**
   * A connection beyond this shard's share, or one that is to move to the shard `to`; it still counts as this shard's.
   */
  | ({ readonly kind: 'handOver' } & Pick<LeavingConnection, 'offer' | 'address' | 'listener'> &
      Partial<Pick<LeavingConnection, 'to' | 'moved'>>)
  /** Like `handOver`, for a socket transferred in the message. */
  | { readonly kind: 'pass'; readonly socket: PassedSocket; readonly address: string; readonly listener: string }
  /** `failedDirectories`: indices of log directories in which not all logs were closed properly. */
  | { readonly kind: 'closed'; readonly failedDirectories: readonly number[] };

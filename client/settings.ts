import type { TlsMaterial } from '../engine/base/tls.ts';
import { emptyBytes } from '../engine/protocol/types.ts';
import type { SaslClients } from '../engine/security/sasl/sasl-clients.ts';

export interface ConnectSettings {
  /** `host:port,host:port`: brokers that are asked for the others. Not together with `bootstrapControllers`. */
  readonly bootstrap?: string;
  /** The same for controllers, which serve only the APIs of their own listener. */
  readonly bootstrapControllers?: string;
  /** Replaces each bootstrap host with the canonical names of its addresses, as Kerberos needs for an alias (KIP-235). */
  readonly canonicalizesBootstrap?: boolean;
  readonly clientId?: string;
  readonly connectTimeoutMs?: number;
  /** How long one request may take. */
  readonly requestTimeoutMs?: number;
  /** How long a call may take with all its attempts. */
  readonly callTimeoutMs?: number;
  /** The wait before the second attempt. It doubles with each further one, up to `retryBackoffMaxMs`. */
  readonly retryBackoffMs?: number;
  readonly retryBackoffMaxMs?: number;
  /** How long a topic's leaders are taken for known while nothing contradicts. */
  readonly metadataMaxAgeMs?: number;
  /** A larger response ends its connection. */
  readonly maxResponseBytes?: number;
  /** Connections use TLS, with these certificates. They are read when the first connection is made. */
  readonly tls?: (() => Promise<TlsMaterial>) | undefined;
  /** Connections authenticate with SASL: engine/security/sasl/sasl-clients.ts makes this from a configuration. */
  readonly authenticate?: SaslClients | undefined;
  /** The signed address of the caller that a node's gateway connects for: engine/security/forwarded-address.ts. */
  readonly forwardedAddress?: Uint8Array;
}

export type ClientSettings = Required<
  Omit<ConnectSettings, 'bootstrap' | 'bootstrapControllers' | 'tls' | 'authenticate'>
>;

/** Those of Apache Kafka's clients, but for the size of responses, which they do not limit. */
export const defaultSettings: ClientSettings = {
  canonicalizesBootstrap: false,
  clientId: 'millrace',
  connectTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  callTimeoutMs: 60_000,
  retryBackoffMs: 100,
  retryBackoffMaxMs: 1000,
  metadataMaxAgeMs: 300_000,
  maxResponseBytes: 256 * 1024 * 1024,
  forwardedAddress: emptyBytes,
};

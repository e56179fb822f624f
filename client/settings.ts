import type { TlsMaterial } from '#engine/base/tls.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import type { SaslClients } from '#engine/security/sasl/sasl-clients.ts';
import type { IdentityCheck } from './peer-checks.ts';

export interface ConnectSettings {
  /** The bootstrap brokers, as `host:port,host:port`. Mutually exclusive with `bootstrapControllers`. */
  readonly bootstrap?: string;
  /** The bootstrap controllers, which serve only the controller listener's APIs. */
  readonly bootstrapControllers?: string;
  /** Replaces each bootstrap host with the canonical names of its addresses, as Kerberos needs for an alias (KIP-235). */
  readonly canonicalizesBootstrap?: boolean;
  /** The ID of the broker at the first bootstrap address, which is then used instead of its advertised one. */
  readonly localNode?: number;
  readonly identityCheck?: IdentityCheck;
  readonly clientId?: string;
  readonly connectTimeoutMs?: number;
  /** How long one request may take. */
  readonly requestTimeoutMs?: number;
  /** The time limit for a call, including retries. */
  readonly callTimeoutMs?: number;
  /** The initial backoff, which doubles with each retry up to `retryBackoffMaxMs`. */
  readonly retryBackoffMs?: number;
  readonly retryBackoffMaxMs?: number;
  /** How long topic metadata is cached unless an error invalidates it. */
  readonly metadataMaxAgeMs?: number;
  /** A larger response closes its connection. */
  readonly maxResponseBytes?: number;
  /** Connections use TLS, with these certificates. They are read again for new connections. */
  readonly tls?: (() => Promise<TlsMaterial>) | undefined;
  /** Enables SASL. Built from a configuration by engine/security/sasl/sasl-clients.ts. */
  readonly authenticate?: SaslClients | undefined;
  /** The signed address of the caller on whose behalf a gateway connects. See engine/security/forwarded-address.ts. */
  readonly forwardedAddress?: Uint8Array;
}

export type ClientSettings = Required<
  Omit<ConnectSettings, 'bootstrap' | 'bootstrapControllers' | 'tls' | 'authenticate'>
>;

/** The defaults of Apache Kafka's clients, except that they do not limit the response size. */
export const defaultSettings: ClientSettings = {
  canonicalizesBootstrap: false,
  localNode: -1,
  identityCheck: 'none',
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

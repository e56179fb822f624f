/**
 * The messages between a parent program (embed/) and the node that it started for a test. The node's process exits
 * whenever the parent does.
 */
import type { Uuid } from './brands.ts';

export type EmbeddedLogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent';

export type EmbeddedCommand =
  /**
   * Sent before `start` in a multi-node cluster. The node reserves an ephemeral controller port, so that every node can
   * be configured with all controllers' ports. The response is `held`.
   */
  | { readonly kind: 'hold' }
  | {
      readonly kind: 'start';
      readonly properties: Readonly<Record<string, string>>;
      /** The cluster ID for formatting a new directory, or null for a single-node cluster. */
      readonly newClusterId: Uuid | null;
      readonly logLevel: EmbeddedLogLevel;
      /** A directory to remove recursively when the parent exits, or null if the data is persistent. */
      readonly home: string | null;
      /** The test's fault directory, which may not exist yet. It is removed when the parent exits. */
      readonly faults: string;
    }
  /** The clock or the isolation in that directory has changed. The response is `faultsRefreshed`. */
  | { readonly kind: 'refreshFaults' }
  /** The node acknowledges by exiting after it has closed all files cleanly. */
  | { readonly kind: 'stop' };

export type EmbeddedReport =
  | { readonly kind: 'held'; readonly port: number }
  | { readonly kind: 'serving'; readonly host: string; readonly port: number; readonly clusterId: string }
  | { readonly kind: 'faultsRefreshed' }
  /** Sent before the process exits. `isPortTaken` means that one of its ports is already in use. */
  | { readonly kind: 'refused'; readonly reason: string; readonly isPortTaken: boolean };

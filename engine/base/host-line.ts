/** The kernel sends a keep-alive probe after this long without an acknowledgement. This is the minimum on Linux. */
export const probeIntervalMs = 1000;

/**
 * A TCP connection that carries only keep-alive probes. The peer's kernel acknowledges them regardless of the state of
 * its process or accept queue, so silence means that the host or the network has failed.
 */
export interface ProbeConnection {
  /** How long ago the host last acknowledged something, in whole milliseconds. */
  quietMs(): number;
  /** Sends an extra probe now, if the connection has been silent for `probeIntervalMs`. */
  probe(): void;
  /** No events are emitted after this call. */
  close(): void;
}

/** Never called from within `OpenProbeConnection`. */
export interface ProbeConnectionEvents {
  opened(): void;
  /** The connection was closed, was refused or timed out. */
  closed(): void;
}

export type OpenProbeConnection = (
  address: { readonly host: string; readonly port: number },
  events: ProbeConnectionEvents,
) => ProbeConnection;

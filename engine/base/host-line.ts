/** The kernel probes a line after this time without an acknowledgement. Linux allows no shorter time. */
export const probeIntervalMs = 1000;

/**
 * A TCP connection that carries no bytes, only keep-alive probes. The kernel of the other host acknowledges them,
 * whatever its process does and however full its accept queue is. So only a host or a network that is gone is silent.
 */
export interface HostLine {
  /** How long ago the host last acknowledged something, in whole milliseconds. */
  quietMs(): number;
  /** Sends one more probe now, if the line has been quiet for `probeIntervalMs`. */
  probe(): void;
  /** No event follows. */
  close(): void;
}

/** Never called from within `OpenLine`. */
export interface HostLineEvents {
  opened(): void;
  /** The line was closed, refused or given up. */
  closed(): void;
}

export type OpenLine = (address: { readonly host: string; readonly port: number }, events: HostLineEvents) => HostLine;

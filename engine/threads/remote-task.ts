/** The startup data of the tiered storage and mirror threads. */
export interface RemoteTask {
  readonly properties: ReadonlyMap<string, string>;
  /** The listener through which the thread is a client of the cluster, and this node's `host:port` on it. */
  readonly listener: string;
  readonly address: string;
  readonly shards: number;
  /** The log directories; the first gives its name to the channels between threads. */
  readonly directories: readonly { readonly path: string }[];
  /** The buffer of the node's `LogLevels`. */
  readonly logLevels: SharedArrayBuffer;
}

/** `refused`: the settings are wrong. */
export type RemoteReport = { readonly kind: 'ready' } | { readonly kind: 'refused'; readonly message: string };

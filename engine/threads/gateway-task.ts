/** The start data of the thread that serves HTTP beside the broker. */
export interface GatewayTask {
  readonly properties: ReadonlyMap<string, string>;
  /** This node's own listener for brokers. The gateway reads and writes schemas there, in the node's name. */
  readonly ofBrokers: GatewayPeer;
  /** The listeners for the requests of callers, in their own names. Empty if all require client certificates. */
  readonly ofCallers: readonly CallerPeer[];
  /** The key with which the gateway signs the addresses of its callers. */
  readonly incarnationId: string;
  readonly listeners: readonly { readonly host: string; readonly port: number; readonly isEncrypted?: true }[];
  /** See `HostRules`. */
  readonly hosts: { readonly allowed: readonly string[]; readonly isOpen: boolean };
  readonly version: string;
  /** Cells of the shards' metrics. */
  readonly threads: readonly SharedArrayBuffer[];
  /** The memory of `SchemaIds`. */
  readonly schemaIds: SharedArrayBuffer;
}

export interface GatewayPeer {
  readonly listener: string;
  /** `host:port` */
  readonly address: string;
}

export interface CallerPeer extends GatewayPeer {
  /** The SASL mechanisms that callers may use there; empty for a listener without SASL. */
  readonly mechanisms: readonly string[];
}

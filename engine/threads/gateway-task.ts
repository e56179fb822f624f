/** The startup data of the gateway thread. */
export interface GatewayTask {
  readonly properties: ReadonlyMap<string, string>;
  /** This node's inter-broker listener, through which the gateway reads and writes schemas as the node's principal. */
  readonly ofBrokers: GatewayPeer;
  /** The listeners for requests made with the callers' own credentials. Empty if all require client certificates. */
  readonly ofCallers: readonly CallerPeer[];
  /** The key with which the gateway signs the addresses of its callers. */
  readonly incarnationId: string;
  readonly listeners: readonly { readonly host: string; readonly port: number; readonly isEncrypted?: true }[];
  /** See `HostRules` in features/gateway/http/server.ts. */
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

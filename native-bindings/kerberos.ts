import { loadPrebuilt } from './load-native.ts';

export type KerberosOperation = 'findKey' | 'accept' | 'initiate' | 'login' | 'wrap' | 'unwrap' | 'realm' | 'keytab';

/** Strings end at their first NUL. Absent fields use the library's defaults. */
export interface KerberosInputs {
  readonly principal?: string | undefined;
  readonly keytab?: string | undefined;
  /** The name of a ticket cache. */
  readonly cache?: string | undefined;
  readonly password?: string | undefined;
  /** `service@host`, whose host the library canonicalizes; or only the service, with `host`. */
  readonly service?: string;
  /** Not canonicalized. */
  readonly host?: string;
  /** An exported security context. */
  readonly context?: Uint8Array;
  readonly message?: Uint8Array;
}

/** Fields that an operation does not produce are empty. */
export interface KerberosOutputs {
  /** The status codes of GSS-API. A major code of 0 means success. */
  readonly major: number;
  readonly minor: number;
  readonly failure: Buffer;
  readonly message: Buffer;
  readonly context: Buffer;
  /** The principal that has authenticated. */
  readonly client: Buffer;
  /** The default realm. */
  readonly realm: Buffer;
}

/** The functions of kerberos.c. */
export interface KerberosAddon {
  /** Why MIT's library could not be loaded; empty if it was. */
  readonly loadFailure: string;
  /** Runs on a new thread. */
  call(operation: KerberosOperation, inputs: KerberosInputs, done: (outputs: KerberosOutputs) => void): void;
  callNow(operation: KerberosOperation, inputs: KerberosInputs): KerberosOutputs;
}

let addon: KerberosAddon | null | undefined;

/** Loaded lazily, because few nodes need it. Null if there is no binary for this platform: see build.ts. */
export function kerberosAddon(): KerberosAddon | null {
  if (addon === undefined) addon = loadPrebuilt<KerberosAddon>('kerberos');
  return addon;
}

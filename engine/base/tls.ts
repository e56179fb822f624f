/**
 * TLS as the configuration describes it (TlsSettings), and as connections need it (TlsMaterial). Both are plain data.
 */

/** A key store or trust store: a file, or PEM texts in the configuration itself. */
export interface StoreSettings {
  readonly location: string | null;
  readonly password: string | null;
  /** For key stores: the private key in PEM, and the password that protects it in either form. */
  readonly key: string | null;
  readonly keyPassword: string | null;
  readonly certificates: string | null;
}

/** Whether a server asks its clients for certificates. */
export type ClientCertificates = 'none' | 'requested' | 'required';

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

export interface TlsParameters {
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** In OpenSSL's format. Null uses Node's defaults. */
  readonly ciphers: string | null;
  readonly clientCertificates: ClientCertificates;
  /** For clients: the server's certificate must name the host that was connected to. */
  readonly checksHostNames: boolean;
  /** Accepts RSA keys of 1,024 bits and trusted certificates that have expired, as Java does. */
  readonly allowsWeakCertificates?: boolean;
}

export type TlsSide = 'client' | 'server';

export interface TlsSettings extends TlsParameters {
  /** Decides the key, if the key store has several, and what is trusted without a trust store. */
  readonly side: TlsSide;
  /** The entries of `ssl.enabled.protocols` that are no longer negotiated. */
  readonly obsoleteVersions: readonly string[];
  readonly keyStore: StoreSettings;
  readonly trustStore: StoreSettings;
  /** The file of certificate revocation lists. Only a server that asks for certificates uses it. */
  readonly crlLocation?: string;
}

/** One of a file's revocation lists. */
export interface RevocationList {
  readonly issuer: string;
  readonly thisUpdateMs: number;
  /** Null if the list never expires. */
  readonly nextUpdateMs: number | null;
  readonly isDelta: boolean;
  /** Why the list cannot be used, as the end of a sentence. */
  readonly defect: string | null;
  /** Where `RevocationLists.bytes` has its DER. */
  readonly start: number;
  readonly end: number;
}

export interface RevocationLists {
  /** In the form that native TLS takes. The memory is shared, so that sending it to a thread copies nothing. */
  readonly bytes: Uint8Array;
  /** Identifies the lists' content. */
  readonly digest: string;
  readonly lists: readonly RevocationList[];
}

/** A part of a store or of a file of revocation lists that has no effect. */
export interface UnusedInput {
  /** A sentence without its full stop. */
  readonly text: string;
  /** The file is truncated or corrupt. A node starts with the rest of it, but does not reload it. */
  readonly isDamage: boolean;
}

/** The certificates that one side of a connection presents and trusts, in PEM. */
export interface TlsMaterial extends TlsParameters {
  /** Null if this side presents no certificate. */
  readonly key: string | null;
  /** The key's certificate, followed by its CA chain. */
  readonly chain: string | null;
  /** Null uses Node's default CAs. */
  readonly trusted: readonly string[] | null;
  /** The revocation lists against which clients' certificates are checked. */
  readonly crls?: RevocationLists;
  readonly unused?: readonly UnusedInput[];
  /** For a listener: what differs when the node connects to the listener of that name on other nodes. */
  readonly asClient?: Pick<TlsMaterial, 'key' | 'chain' | 'trusted'>;
  /** Names the configured protocols and cipher suites that are not used. */
  readonly warning?: string;
}

/** The material for outbound connections. */
export function clientSideOf(material: TlsMaterial): TlsMaterial {
  const { crls: _ofClients, ...common } = material;
  return { ...common, ...material.asClient };
}

/** The end of the validity of a certificate that a listener presents or trusts. */
export interface CertificateExpiry {
  /** Set if the certificate is that of another node, which is only a controller. */
  readonly controller?: number;
  /** A listener, or another user of certificates, such as a mirror. */
  readonly listener: string;
  /** `keystore`, `truststore`, or `crl` for a revocation list. */
  readonly store: string;
  readonly subject: string;
  /** In hexadecimal. It distinguishes CAs with the same name. */
  readonly serial: string;
  readonly notAfterMs: number;
}

/** Something that an operator must know about a node's stores or other security input, apart from their expiry. */
export interface StoreWarning {
  /** A sentence without its full stop. */
  readonly text: string;
  /** Changed files were rejected, so the old ones stay in use. */
  readonly isRejection: boolean;
  /** The controller-only node that has registered it; absent for a node's own. */
  readonly controller?: number;
}

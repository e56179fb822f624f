/** The messages of SCRAM (RFC 5802, section 7). */
import { fromBase64 } from '../../base/base64.ts';

export interface ClientFirst {
  /** The header that the client's last message repeats: `n,,` or `n,a=NAME,`. */
  readonly gs2Header: string;
  /** The rest of the message, which is a part of the text that both sides sign. */
  readonly bare: string;
  /** Empty if it is missing. */
  readonly authorizationId: string;
  readonly name: string;
  readonly nonce: string;
  readonly extensions: ReadonlyMap<string, string>;
}

/** A leading `m=` announces a mandatory extension. None is supported, so it is rejected. */
const clientFirstForm = /^(n,(?:a=([^,]+))?,)(n=([^,]*),r=([!-+\--~]+)((?:,[A-Za-z]+=[^,]*)*))$/;

/** Returns null for a malformed message. */
export function parseClientFirst(text: string): ClientFirst | null {
  const match = clientFirstForm.exec(text);
  if (match === null) return null;
  const authorizationId = fromSaslName(match[2] ?? '');
  const name = fromSaslName(match[4]!);
  if (authorizationId === null || name === null || name === '') return null;
  const extensions = parseExtensions(match[6]!);
  return { gs2Header: match[1]!, bare: match[3]!, authorizationId, name, nonce: match[5]!, extensions };
}

export interface ClientFinal {
  /** Base64 of the client's first header. */
  readonly channelBinding: string;
  readonly nonce: string;
  readonly proof: Uint8Array;
  readonly withoutProof: string;
}

const clientFinalForm = /^(c=([A-Za-z0-9+/=]+),r=([!-+\--~]+)(?:,[A-Za-z]+=[^,]*)*),p=([A-Za-z0-9+/=]+)$/;

/** Returns null for a malformed message. */
export function parseClientFinal(text: string): ClientFinal | null {
  const match = clientFinalForm.exec(text);
  const proof = match === null ? null : fromBase64(match[4]!);
  if (match === null || proof === null) return null;
  return { channelBinding: match[2]!, nonce: match[3]!, proof, withoutProof: match[1]! };
}

export interface ServerFirst {
  readonly nonce: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

const serverFirstForm = /^r=([!-+\--~]+),s=([A-Za-z0-9+/=]+),i=([0-9]{1,9})(?:,[A-Za-z]+=[^,]*)*$/;

/** Returns null for a malformed message. */
export function parseServerFirst(text: string): ServerFirst | null {
  const match = serverFirstForm.exec(text);
  const salt = match === null ? null : fromBase64(match[2]!);
  return match === null || salt === null ? null : { nonce: match[1]!, salt, iterations: Number(match[3]) };
}

/** In SASL names, `,` and `=` are written as =2C and =3D. */
export function toSaslName(name: string): string {
  return name.replaceAll('=', '=3D').replaceAll(',', '=2C');
}

function fromSaslName(text: string): string | null {
  if (/=(?!2C|3D)/.test(text) || text.includes('\0')) return null;
  return text.replaceAll('=2C', ',').replaceAll('=3D', '=');
}

function parseExtensions(text: string): Map<string, string> {
  const extensions = new Map<string, string>();
  for (const pair of text.split(',').slice(1)) {
    const at = pair.indexOf('=');
    extensions.set(pair.slice(0, at), pair.slice(at + 1));
  }
  return extensions;
}

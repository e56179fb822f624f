/** The TLS options for requests to an OAuth provider. */
import type { RequestOptions } from 'node:https';
import type { SecureContext } from 'node:tls';
import type { TlsMaterial } from '../base/tls.ts';
import { ConfigError } from '../metadata/config/types.ts';
import { tlsSettings } from '../security/tls-settings.ts';
import { javaOptions } from './java-options.ts';
import { checkServerIdentity } from './net/server-identity.ts';
import { contextOptions } from './net/tls-options.ts';
import { KeyStoreError } from './tls/store-error.ts';

type SslOptions = Readonly<Record<string, string>>;

type ProviderTls =
  | {
      readonly options: RequestOptions & { readonly secureContext: SecureContext };
      /** Why the changed files of the `ssl.` options are not used. */
      readonly problem: string | null;
      readonly material: TlsMaterial;
    }
  | { readonly options: null; readonly problem: string; readonly material?: undefined };

/**
 * Reading a store and creating a context occupy the thread for tens of milliseconds. With introspection, any client can
 * cause a request before it has authenticated, so requests share a reading for this long.
 */
const maxAgeMs = 1000;
/** Dynamic configs can bring ever new options. */
const maxReadings = 64;
const readings = new Map<string, { readonly tls: Promise<ProviderTls>; endMs: number }>();

export function providerTls(ssl: SslOptions, nowMs = () => performance.now()): Promise<ProviderTls> {
  // Without a truststore in the options, that of Java's options applies.
  const key = JSON.stringify([ssl, javaOptions()]);
  const known = readings.get(key);
  if (known !== undefined && nowMs() < known.endMs) return known.tls;
  if (known === undefined && readings.size >= maxReadings) readings.clear();
  const tls = read(ssl, known?.tls).then(
    (result) => {
      reading.endMs = nowMs() + maxAgeMs;
      return result;
    },
    (error: unknown) => {
      readings.delete(key);
      throw error;
    },
  );
  const reading = { tls, endMs: Number.POSITIVE_INFINITY };
  readings.set(key, reading);
  return tls;
}

async function read(ssl: SslOptions, last: Promise<ProviderTls> | undefined): Promise<ProviderTls> {
  const { loadMaterial } = await import('./tls/load-material.ts');
  const { renewal } = await import('./tls/renewal.ts');
  const before = await last;
  try {
    const settings = tlsSettings((key) => ssl[key] ?? null);
    const { material, rejection } = before?.material
      ? await renewal(before.material, settings)
      : { material: await loadMaterial(settings), rejection: null };
    const problem = rejection && `the changed stores of the login module are not used: ${rejection.message}`;
    if (material === before?.material) return { ...before, problem };
    const options = contextOptions(material);
    const secureContext = process.getBuiltinModule('node:tls').createSecureContext(options);
    // Node's agent tells cached sessions apart by the options, and not by the context.
    return { options: { ...options, secureContext, checkServerIdentity }, problem, material };
  } catch (error) {
    if (!(error instanceof KeyStoreError || error instanceof ConfigError)) throw error;
    return { options: null, problem: `the ssl options of the login module cannot be used: ${error.message}` };
  }
}

/** Reads stores again, so that a bad file neither replaces a good one nor holds back revocations. */
import type { TlsMaterial, TlsSettings, UnusedInput } from '../../base/tls.ts';
import { loadMaterial } from './load-material.ts';
import { readRevocationLists } from './revocation-lists.ts';
import { KeyStoreError } from './store-error.ts';
import { checkReplacement } from './usability.ts';

export interface Renewal {
  /** What to use from now on. It is the former object if nothing has changed. */
  readonly material: TlsMaterial;
  /** Why the files, or some of them, are not used. */
  readonly rejection: KeyStoreError | null;
}

/** For stores that Node's TLS uses. */
export async function renewal(before: TlsMaterial, settings: TlsSettings): Promise<Renewal> {
  try {
    const material = await loadMaterial(settings);
    if (contentOf(material) === contentOf(before)) return { material: before, rejection: null };
    checkReplacement(before, material, { nowMs: Date.now(), isNative: false });
    return { material, rejection: null };
  } catch (error) {
    if (!(error instanceof KeyStoreError)) throw error;
    return { material: await withCurrentLists(before, settings.crlLocation, false), rejection: error };
  }
}

/** After a rejection: the old keystore and truststore, with the file's revocation lists if those are usable. */
export async function withCurrentLists(
  before: TlsMaterial,
  location: string | undefined,
  isNative: boolean,
): Promise<TlsMaterial> {
  if (before.crls === undefined || location === undefined) return before;
  try {
    const unused: UnusedInput[] = before.unused?.filter(({ text }) => !text.startsWith(`${location} `)) ?? [];
    const crls = (await readRevocationLists(location, '', before.trusted ?? [], unused))!;
    if (crls.digest === before.crls.digest) return before;
    const wanted = { ...before, crls, unused };
    checkReplacement(before, wanted, { nowMs: Date.now(), isNative });
    return wanted;
  } catch (error) {
    // The caller reports the first fault of the files already.
    if (error instanceof KeyStoreError) return before;
    throw error;
  }
}

/** The digest of revocation lists stands for their bytes, which may be many megabytes. */
export function contentOf(material: TlsMaterial | undefined): string {
  return JSON.stringify({ ...material, crls: material?.crls && { ...material.crls, bytes: null } });
}

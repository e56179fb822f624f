import { createRequire } from 'node:module';
import { isPortable } from './portable.ts';
import { prebuiltFolder } from './prebuilt-folder.ts';

const require = createRequire(import.meta.url);

/** MILLRACE_NATIVE=off replaces every native binding by its version in TypeScript, as the portable mode does. */
const isWanted = process.env.MILLRACE_NATIVE !== 'off' && !isPortable;

/** The reasons why native bindings are missing, which are logged at startup. */
const missing: string[] = [];

/**
 * Resolves a native package now, but loads it on first use: most nodes never need it, and each package costs memory and
 * startup time. `load` logs a warning and returns null if the package is installed but broken.
 */
export function lazyNative<T>(name: string): { readonly load: () => T | null } | null {
  if (!isWanted) return null;
  try {
    require.resolve(name);
  } catch (error) {
    missing.push(reasonOf(name, error));
    return null;
  }
  let loaded: T | null | undefined;
  const load = (): T | null => {
    if (loaded !== undefined) return loaded;
    loaded = loadNative<T>(name);
    if (loaded === null) process.emitWarning(`using a JavaScript fallback for a native package: ${missing.at(-1)}`);
    return loaded;
  };
  return { load };
}

function reasonOf(name: string, error: unknown): string {
  return `${name}: ${(error as Error).message.split('\n', 1)[0]}`;
}

/** A native package, or null if it is not installed for this platform or native code is disabled. */
function loadNative<T>(name: string): T | null {
  if (!isWanted) return null;
  try {
    return require(name) as T;
  } catch (error) {
    missing.push(reasonOf(name, error));
    return null;
  }
}

/** A prebuilt addon, or null if there is none for this platform or native code is disabled. */
export function loadPrebuilt<T>(name: string): T | null {
  if (!isWanted) return null;
  const path = `#native/prebuilt/${prebuiltFolder}/${name}.node`;
  try {
    return require(path) as T;
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND';
    const reason = isAbsent ? `the C code is not compiled for ${prebuiltFolder}` : reasonOf(path, error);
    if (!missing.includes(reason)) missing.push(reason);
    return null;
  }
}

export function missingNatives(): readonly string[] {
  return missing;
}

import { createRequire } from 'node:module';
import { isPortable } from './portable.ts';
import { prebuiltFolder } from './prebuilt-folder.ts';

const require = createRequire(import.meta.url);

/** MILLRACE_NATIVE=off replaces every native binding by its version in TypeScript, as the portable mode does. */
const isWanted = process.env.MILLRACE_NATIVE !== 'off' && !isPortable;

/** Why native bindings are missing, one line each, for the log at start. */
const missing: string[] = [];

/**
 * A native package that is loaded at its first use. Most nodes never need it, and each package costs memory and time at
 * start. Here it is only searched for. `load` returns null if the package exists but does not work, and logs a warning.
 */
export function laterNative<T>(name: string): { readonly load: () => T | null } | null {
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

/** A native package, or null if it is not installed for this platform, or not wanted. */
function loadNative<T>(name: string): T | null {
  if (!isWanted) return null;
  try {
    return require(name) as T;
  } catch (error) {
    missing.push(reasonOf(name, error));
    return null;
  }
}

/** One of the C files beside this one, or null if it was not compiled for this system, or is not wanted. */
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

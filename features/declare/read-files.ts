import { readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CommandError } from '../common/command-error.ts';
import { DesiredState } from './desired-state.ts';
import { readFields } from './field.ts';
import { isJulie, readJulie } from './formats/julie.ts';
import { isNativeFormat, readNativeFormat } from './formats/own.ts';
import { isKubernetes, readStrimzi } from './formats/strimzi.ts';

/**
 * Reads files, and the YAML files in folders. Each document's format is detected from its fields. Throws CommandError.
 */
export function readFiles(paths: readonly string[], secrets?: string): DesiredState {
  const declared = new DesiredState();
  const files = paths.flatMap((path) => filesIn(path, /\.ya?ml$/i) ?? path);
  for (const file of files) {
    for (const root of readFields(file)) {
      if (isKubernetes(root)) readStrimzi(root, declared, secrets);
      else if (isJulie(root)) readJulie(root, declared);
      else readNativeFormat(root, declared);
    }
  }
  const named = new Set(files.map((file) => resolve(file)));
  for (const file of paths.flatMap((path) => filesIn(path, /\.json$/i) ?? [])) {
    if (named.has(resolve(file)) || !mayDeclare(file)) continue;
    declared.doubts.push(`${file} is not read, because JSON files in a folder may be schemas; pass it as an argument`);
  }
  if (declared.kinds.size + declared.keptPrincipals.size === 0) {
    throw new CommandError([`Nothing is declared in ${paths.join(', ')}`, ...declared.doubts].join('\n'));
  }
  return declared;
}

/** False only for a file that is readable and clearly something else, such as a schema. */
function mayDeclare(file: string): boolean {
  try {
    return readFields(file).some((root) => root.isMap && (isKubernetes(root) || isJulie(root) || isNativeFormat(root)));
  } catch (error) {
    if (error instanceof CommandError) return true;
    throw error;
  }
}

/** Returns null if the path is not a directory. */
function filesIn(path: string, pattern: RegExp): string[] | null {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return null;
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => pattern.test(name) && !/(^|[\\/])\./.test(name))
    .sort()
    .map((name) => join(path, name));
}

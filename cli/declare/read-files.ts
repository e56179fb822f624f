import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '../kit/command-error.ts';
import { Declared } from './declared.ts';
import { parseFields, readText } from './field.ts';
import { isJulie, readJulie } from './formats/julie.ts';
import { readOwn } from './formats/own.ts';
import { isKubernetes, readStrimzi } from './formats/strimzi.ts';

/** Reads files, and the YAML files in folders. Each document tells its format by its fields. Throws CommandError. */
export function readFiles(paths: readonly string[], secrets?: string): Declared {
  const declared = new Declared();
  for (const file of paths.flatMap(filesOf)) {
    for (const root of parseFields(file, readText(file))) {
      if (isKubernetes(root)) readStrimzi(root, declared, secrets);
      else if (isJulie(root)) readJulie(root, declared);
      else readOwn(root, declared);
    }
  }
  if (declared.kinds.size === 0) throw new CommandError(`Nothing is declared in ${paths.join(', ')}`);
  return declared;
}

/** JSON files in a folder are left out, because they may be schemas. */
function filesOf(path: string): string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const names = readdirSync(path, { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => /\.ya?ml$/i.test(name) && !/(^|[\\/])\./.test(name))
    .sort()
    .map((name) => join(path, name));
}

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { prebuiltFolder } from '#native/prebuilt-folder.ts';

const folder = join(import.meta.dirname, '../../../native-bindings/prebuilt', prebuiltFolder);

/** The compiled `name.c` for this system. */
export function prebuiltPath(name: string): string {
  return join(folder, `${name}.node`);
}

/** The reason to skip native tests if the repository has no prebuilt binaries for this platform. */
export const skipWithoutPrebuilt = existsSync(folder) ? false : `the C code is not compiled for ${prebuiltFolder}`;

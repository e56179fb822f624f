import { join } from 'node:path';
import { makeInstallation } from '#tools/release/installation.ts';
import { runProgram } from '#tools/release/run-program.ts';
import { hostArchitecture } from '#tools/release/target-packages.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

let [dist, installation]: (string | undefined)[] = [];

/** A bundle of the current sources, built once per process. */
export function sharedDist(): string {
  if (dist === undefined) {
    dist = join(makeTempDir('millrace-dist-'), 'dist');
    runProgram(process.execPath, ['tools/bundle.ts', dist]);
  }
  return dist;
}

/** An installation of the shared bundle for this machine, built once per process. */
export function sharedInstallation(): string {
  if (installation === undefined) {
    installation = makeTempDir('millrace-installation-');
    makeInstallation(installation, hostArchitecture(), sharedDist());
  }
  return installation;
}

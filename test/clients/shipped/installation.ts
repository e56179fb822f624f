import { join } from 'node:path';
import { makeInstallation } from '../../../tools/release/installation.ts';
import { runProgram } from '../../../tools/release/run-program.ts';
import { ownCpu } from '../../../tools/release/target-packages.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

let [dist, installation]: (string | undefined)[] = [];

/** The bundle of the present sources, made once in a process. */
export function sharedDist(): string {
  if (dist === undefined) {
    dist = join(makeTempDir('millrace-dist-'), 'dist');
    runProgram(process.execPath, ['tools/bundle.ts', dist]);
  }
  return dist;
}

/** An installation of that bundle for this machine, made once in a process. */
export function sharedInstallation(): string {
  if (installation === undefined) {
    installation = makeTempDir('millrace-installation-');
    makeInstallation(installation, ownCpu(), sharedDist());
  }
  return installation;
}

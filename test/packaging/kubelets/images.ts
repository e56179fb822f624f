/** The archives of the images that the kubelets need. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { buildah, buildImage, imageName } from '#tools/release/image.ts';
import { makeTempDir, removeTempDir } from '../../support/nodes/temp-dir.ts';
import { importRoot } from '../shipped/built-image.ts';
import { sharedInstallation } from '../shipped/installation.ts';
import { makeLocalDebian } from '../shipped/local-debian.ts';

export const currentImage = 'localhost/millrace:current';
export const releasedImage = 'localhost/millrace:released';
/** Holds the namespaces of a pod. */
export const pauseImage = 'localhost/pause:1';

/** @param released a folder with the sources of an earlier release. */
export function buildImages(released: string): string[] {
  const [storage, folder] = [makeTempDir('millrace-images-'), makeTempDir('millrace-archives-')];
  const base = importRoot(storage, makeLocalDebian(['busybox', 'libgssapi-krb5-2']), 'local-debian');
  const archives: string[] = [];
  const save = (image: string, name: string): void => {
    archives.push(join(folder, `${archives.length}.tar`));
    buildah(storage, 'push', '--quiet', image, `docker-archive:${archives.at(-1)}:${name}`);
  };
  for (const [name, installation] of [
    [releasedImage, installationOf(released)],
    [currentImage, sharedInstallation()],
  ]) {
    buildImage({ storage, installation, buildArguments: { BUILD_IMAGE: base, SYSTEM_IMAGE: base } });
    save(imageName, name);
  }
  const container = buildah(storage, 'from', '--pull-never', imageName);
  buildah(storage, 'config', '--entrypoint=["sleep","2147483647"]', '--cmd=', container);
  buildah(storage, 'commit', '--quiet', '--rm', container, pauseImage);
  save(pauseImage, pauseImage);
  removeTempDir(storage);
  return archives;
}

function installationOf(sources: string): string {
  const folder = makeTempDir('millrace-installation-');
  // The first command generates the codecs.
  for (const command of [
    ['bin/millrace.js', '--version'],
    ['tools/bundle.ts'],
    ['tools/release/installation.ts', folder],
  ])
    execFileSync(process.execPath, command, { cwd: sources });
  return folder;
}

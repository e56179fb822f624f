/** The image of docker/Dockerfile, built by Buildah without a daemon. */
import { join } from 'node:path';
import { repositoryRoot } from '../source-files.ts';
import { runProgram } from './run-program.ts';
import { manifest } from './target-packages.ts';

export interface ImageOptions {
  /** A separate storage folder for Buildah, so that the user's images are not affected. */
  readonly storage: string;
  /** A prebuilt installation that replaces the stages that build from source. */
  readonly installation?: string;
  /** The Dockerfile's arguments, for example other base images. */
  readonly buildArguments: Readonly<Record<string, string>>;
}

export const imageName = `millrace:${manifest.version}`;

export function buildah(storage: string, ...parameters: string[]): string {
  const places = ['--root', join(storage, 'root'), '--runroot', join(storage, 'run'), '--storage-driver', 'vfs'];
  return runProgram('buildah', [...places, ...parameters]);
}

/** Builds `imageName` for this machine's architecture. */
export function buildImage({ storage, installation, buildArguments }: ImageOptions): void {
  buildah(
    storage,
    'build',
    '--isolation=chroot',
    // Only Docker's format has a health check.
    '--format=docker',
    `--tag=${imageName}`,
    `--label=org.opencontainers.image.version=${manifest.version}`,
    ...Object.entries(buildArguments).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...(installation === undefined ? [] : [`--build-context=installation=${installation}`]),
    '--ignorefile=docker/Dockerfile.dockerignore',
    '--file=docker/Dockerfile',
    repositoryRoot,
  );
}

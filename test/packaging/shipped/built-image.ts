/** Builds and unpacks the docker/Dockerfile image, using base images assembled from this machine's files. */
import { chownSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildah, buildImage, type ImageOptions, imageName } from '#tools/release/image.ts';
import type { Skippable } from '../../support/nodes/skip.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { sharedInstallation } from './installation.ts';
import { makeLocalDebian } from './local-debian.ts';
import { requireSandbox, Sandbox, type SandboxOptions } from './sandbox.ts';
import type { CleanupScope } from './started-program.ts';

export interface BuiltImage {
  readonly root: string;
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Cmd: readonly string[];
    readonly WorkingDir: string;
    readonly Volumes: Readonly<Record<string, unknown>>;
    readonly Healthcheck: { readonly Test: readonly string[] };
  };
}

export const requireImage = (t: Skippable): boolean => requireSandbox(t, 'buildah', 'busybox', 'dpkg-query');

/** Imports a root file system as an image, and returns its name. */
export function importRoot(storage: string, root: string, name: string, variables: readonly string[] = []): string {
  const container = buildah(storage, 'from', 'scratch');
  buildah(storage, 'copy', '--quiet', container, root, '/');
  buildah(storage, 'config', ...variables.map((each) => `--env=${each}`), container);
  buildah(storage, 'commit', '--quiet', '--rm', container, name);
  return `localhost/${name}`;
}

export function buildAndUnpack(options: ImageOptions): BuiltImage {
  const { storage } = options;
  buildImage(options);
  const { config } = JSON.parse(buildah(storage, 'inspect', '--type=image', imageName)).Docker;
  return { root: buildah(storage, 'mount', buildah(storage, 'from', '--pull-never', imageName)), config };
}

let image: BuiltImage | undefined;

/** Built once per process from the shared installation. */
export function sharedImage(): BuiltImage {
  if (image !== undefined) return image;
  const storage = makeTempDir('millrace-images-');
  const base = importRoot(storage, makeLocalDebian(['busybox', 'libgssapi-krb5-2']), 'local-debian');
  const buildArguments = { BUILD_IMAGE: base, SYSTEM_IMAGE: base };
  image = buildAndUnpack({ storage, installation: sharedInstallation(), buildArguments });
  return image;
}

/** An empty folder that belongs to this user. */
export function makeVolume(uid: number, gid: number): string {
  const folder = makeTempDir('millrace-volume-');
  chownSync(folder, uid, gid);
  return folder;
}

/** Creates the volumes that the image declares, with the same owners as in the image. */
export function volumesOf({ root, config }: BuiltImage): Record<string, string> {
  const volumeFor = (path: string) => makeVolume(statSync(join(root, path)).uid, statSync(join(root, path)).gid);
  return Object.fromEntries(Object.keys(config.Volumes).map((path) => [path, volumeFor(path)]));
}

/** Like `docker run --read-only`. */
export function runImage(
  t: CleanupScope,
  built: BuiltImage,
  { command, env, ...options }: Partial<SandboxOptions> & { readonly command?: readonly string[] },
): Sandbox {
  const { User, Env, Cmd, WorkingDir } = built.config;
  return new Sandbox(t, command ?? Cmd, {
    root: built.root,
    writes: 'refused',
    user: User,
    cwd: WorkingDir,
    env: { ...Object.fromEntries(Env.map((each) => each.split(/=(.*)/s, 2))), ...env },
    ...options,
    mounts: options.mounts ?? volumesOf(built),
  });
}

/** The /etc/hosts that a container engine would provide. */
export function hostsFileText(entries: readonly string[] = []): string {
  return ['127.0.0.1 localhost', ...entries, ''].join('\n');
}

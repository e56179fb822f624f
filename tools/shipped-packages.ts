/**
 * The packages that users get. package.json has the bundled ones under `devDependencies`, because npm would otherwise
 * install them beside the bundle that contains them.
 */
import { readSource } from './source-files.ts';

export interface LockEntry {
  readonly version: string;
  readonly license?: string;
  readonly integrity?: string;
  readonly dev?: boolean;
  /** Marks a platform-specific binary of a package that is also listed. */
  readonly optional?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** Packages by their paths, which begin with node_modules/. */
export type LockedPackages = Readonly<Record<string, LockEntry>>;

/** Packages that cannot be bundled, because they load worker entry points or native addons by relative path. */
export const packagesBesideBundle = Object.keys(JSON.parse(readSource('package.json')).dependencies);

export function readLockedPackages(): LockedPackages {
  return JSON.parse(readSource('package-lock.json')).packages;
}

export function packageName(path: string): string {
  return path.replace(/.*node_modules\//, '');
}

/** @param licences the text of dist/licences.txt, which has a heading for each package in the bundle. */
export function isInBundle(path: string, { version }: LockEntry, licences: string): boolean {
  return licences.includes(`\n\n${packageName(path)} ${version}\n\n`);
}

/** The packages that are in the bundle, or that npm installs beside it. */
export function shippedPackages(
  locked = readLockedPackages(),
  licences = readSource('dist/licences.txt'),
): LockedPackages {
  const isShipped = ([path, entry]: [string, LockEntry]): boolean =>
    path !== '' && (entry.dev !== true || isInBundle(path, entry, licences));
  return Object.fromEntries(Object.entries(locked).filter(isShipped));
}

/** The licences of the packages that Millrace uses, and their texts for those that are bundled into dist/. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type LockedPackages, packageName, shippedPackages } from './shipped-packages.ts';
import { repositoryRoot } from './source-files.ts';

/** Licences that allow Millrace to be redistributed under its own licence. */
const permissive = new Set(['0BSD', 'Apache-2.0', 'BlueOak-1.0.0', 'BSD-2-Clause', 'BSD-3-Clause', 'ISC', 'MIT']);

/** A package may have several licences, all of which apply. */
function isPermissive(license: string): boolean {
  return license
    .replace(/[()]/g, '')
    .split(' AND ')
    .every((each) => permissive.has(each));
}

/** Returns one line per licence among these packages, and those that need review. */
export function listLicences(packages: LockedPackages): {
  readonly lines: readonly string[];
  readonly refused: readonly string[];
} {
  const byLicence = new Map<string, Set<string>>();
  const refused: string[] = [];
  for (const [path, { license = 'none named', optional }] of Object.entries(packages)) {
    const name = packageName(path);
    if (!isPermissive(license)) refused.push(`${name}: ${license}`);
    if (optional !== true) byLicence.set(license, (byLicence.get(license) ?? new Set()).add(name));
  }
  const lines = [...byLicence].sort().map(([licence, names]) => `${licence}: ${[...names].sort().join(', ')}`);
  return { lines, refused };
}

/** Returns the licence texts of these modules' packages, which must accompany any redistribution. */
export function licenceTexts(modules: Iterable<string>): string {
  const packages = new Map<string, string[]>();
  for (const module of modules) {
    const found = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(module);
    if (found === null) continue;
    const path = found[0].slice(found[0].indexOf('node_modules/'));
    packages.set(path, [...(packages.get(path) ?? []), module.slice(found[0].length + 1)]);
  }
  /** The first package with each text. Most packages of one vendor have the same. */
  const firstWith = new Map<string, string>();
  const texts = [...packages].sort().map(([path, files]) => {
    const directory = join(repositoryRoot, path);
    const [file] = globSync('{LICENSE,LICENCE,license}*', { cwd: directory }).sort();
    const text = file === undefined ? licencesInModules(directory, files) : readFileSync(join(directory, file), 'utf8');
    const { name, version, license, author } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    // Some AWS packages omit this licence's text. It names no copyright holder, and Millrace already ships it.
    if (text === '' && license === 'Apache-2.0') return `${name} ${version}\n\nApache License 2.0: see LICENSE.\n`;
    // This licence's text is the same everywhere but for its holder, and other packages in the list have it.
    if (text === '' && license === 'MIT' && typeof author === 'string')
      return `${name} ${version}\n\nCopyright (c) ${author}, under the MIT License, whose text is in this file.\n`;
    if (text === '') throw new Error(`${path} has no licence file, so it can't be bundled`);
    const first = firstWith.get(text.trim());
    if (first !== undefined) return `${name} ${version}\n\nThe same licence text as for ${first} above.\n`;
    firstWith.set(text.trim(), `${name} ${version}`);
    return `${name} ${version}\n\n${text.trim()}\n`;
  });
  return `Millrace contains these packages.\n\n${texts.join(`\n${'-'.repeat(80)}\n\n`)}`;
}

/** Some packages only state their licence in the header comments of their modules. */
function licencesInModules(directory: string, files: readonly string[]): string {
  const comments = files.map((file) => /^(?:\/\/.*\n)+/.exec(readFileSync(join(directory, file), 'utf8'))?.[0] ?? '');
  const licences = new Set(comments.filter((comment) => /copyright/i.test(comment)));
  return [...licences].map((comment) => comment.replace(/^\/\/ ?/gm, '')).join('\n');
}

if (import.meta.main) {
  const { lines, refused } = listLicences(shippedPackages());
  process.stdout.write(`${lines.join('\n')}\n`);
  if (refused.length > 0) {
    process.stdout.write(`Read these licences before you ship the packages:\n${refused.join('\n')}\n`);
    process.exitCode = 1;
  }
}

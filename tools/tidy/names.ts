import { listFiles, readSource } from '../source-files.ts';

/** These folders are usually read together, so type names should be unique across them. */
const checkedPaths =
  /^(?:bench\/harness|bin|cli|client|engine|features(?!\/gateway|\/common\/schemas)|native-bindings|workers)\/.*\.ts$/;
const exported = /^export (?:declare )?(?:abstract )?(?:class|interface|type) (\w+)/gm;

export const reasonsFile = 'tools/tidy/shared-names.json';

/** Reports names that several types or classes share. `reasons` lists the allowed duplicates and explains why. */
export function sharedNames(
  paths: readonly string[],
  reasons: Readonly<Record<string, string>>,
  read = readSource,
): string[] {
  const files = new Map<string, string[]>();
  for (const path of paths) {
    for (const [, name] of read(path).matchAll(exported)) files.set(name!, [...(files.get(name!) ?? []), path]);
  }
  const shared = [...files].filter(([name, users]) => users.length > 1 && reasons[name] === undefined);
  const idle = Object.keys(reasons).filter((name) => (files.get(name)?.length ?? 0) < 2);
  return [
    ...shared.map(([name, users]) => {
      return `${name} is exported by ${users.join(' and ')}: rename one, or write the reason into ${reasonsFile}`;
    }),
    ...idle.map((name) => `${name} is exported once at most: take it out of ${reasonsFile}`),
  ];
}

export function sharedNamesInTree(): string[] {
  const paths = listFiles().filter((path) => checkedPaths.test(path) && !path.includes('/generated/'));
  return sharedNames(paths, JSON.parse(readSource(reasonsFile)) as Record<string, string>);
}

/** A small Debian in a folder, copied from the packages that this machine has. It needs no network. */
import { copyFileSync, lstatSync, mkdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runProgram } from '#tools/release/run-program.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';

const always = [
  'base-files',
  'bash',
  'coreutils',
  'dash',
  'dpkg',
  'grep',
  'libatomic1',
  'libc-bin',
  'liblz4-1',
  'libstdc++6',
];
const notNeeded = /^\/usr\/share\/(?:man\/|locale\/|info\/|doc\/[^/]+\/(?!copyright$))|\/gconv\//;

export function makeLocalDebian(further: readonly string[]): string {
  const root = join(makeTempDir('millrace-debian-'), 'root');
  const folders = ['usr/bin', 'usr/sbin', 'usr/lib', 'usr/lib64', 'usr/local/bin', 'dev', 'proc', 'run', 'tmp'];
  for (const folder of [...folders, 'var/log', 'var/lib/dpkg/info', 'var/lib/dpkg/updates'])
    mkdirSync(join(root, folder), { recursive: true });
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) symlinkSync(`usr/${name}`, join(root, name));
  const packages = withDependencies([...always, ...further]);
  const listed = runProgram('dpkg-query', ['--listfiles', ...packages]).split('\n');
  const paths = [...new Set(listed)].filter((path) => path.startsWith('/') && !notNeeded.test(path));
  for (const path of paths) copy(path, join(root, path));
  writeFileSync(join(root, 'var/lib/dpkg/status'), `${runProgram('dpkg-query', ['--status', ...packages])}\n`);
  writeFileSync(join(root, 'var/lib/dpkg/info/format'), '1\n');
  for (const name of packages) writeFileSync(join(root, `var/lib/dpkg/info/${name}.list`), '/.\n');
  // dpkg never removes a directory that another package owns.
  writeFileSync(join(root, 'var/lib/dpkg/info/base-files.list'), `${paths.join('\n')}\n`);
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\n');
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\n');
  return root;
}

function copy(from: string, to: string): void {
  const facts = lstatSync(from, { throwIfNoEntry: false });
  if (facts === undefined || facts.isDirectory() || lstatSync(to, { throwIfNoEntry: false })) return;
  mkdirSync(dirname(to), { recursive: true });
  if (facts.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
  else copyFileSync(from, to);
}

/** The names as dpkg lists them, some with their architecture. Throws if one of `names` is not installed. */
function withDependencies(names: readonly string[]): string[] {
  const format = ['db:Status-Status', 'Package', 'binary:Package', 'Pre-Depends', 'Depends'].map(
    (name) => `\${${name}}`,
  );
  const installed = new Map<string, { full: string; needs: string[] }>();
  for (const row of runProgram('dpkg-query', ['--show', `--showformat=${format.join(';')}\n`]).split('\n')) {
    const [status, name, full, ...needs] = row.split(';');
    if (status === 'installed') installed.set(name, { full, needs: needs.join(',').split(',') });
  }
  const found = new Set(names);
  for (const name of found) {
    const entry = installed.get(name);
    if (entry === undefined) throw new Error(`Debian's package ${name} is not installed`);
    for (const need of entry.needs) {
      const choice = need
        .split('|')
        .map((each) => each.trim().split(/[ :]/)[0])
        .find((each) => installed.has(each));
      if (choice !== undefined) found.add(choice);
    }
  }
  return [...found].map((name) => installed.get(name)!.full);
}

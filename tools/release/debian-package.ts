/** Builds the Debian and Ubuntu package: an installation in /usr/lib/millrace, plus the files in the debian folder. */
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { filesIn, makeFoldersReadable, nodeInInstallation, writeFileIn } from './installation.ts';
import { runProgram } from './run-program.ts';
import { type Architecture, manifest, processors } from './target-packages.ts';

export interface DebianOptions {
  readonly processor: Architecture;
  /** `Name <address>` */
  readonly maintainer: string;
  readonly version?: string;
  /** xz takes a minute, so tests choose none. */
  readonly compression?: 'xz' | 'none';
}

const home = 'usr/lib/millrace';
const configuration = 'etc/millrace/server.properties';

export function makeDebianPackage(installation: string, output: string, options: DebianOptions): void {
  const root = mkdtempSync(join(tmpdir(), 'millrace-debian-'));
  const own = (name: string): Buffer => readFileSync(join(import.meta.dirname, 'debian', name));
  try {
    cpSync(installation, join(root, home), { recursive: true });
    writeFileIn(root, configuration, own('server.properties'));
    writeFileIn(root, 'lib/systemd/system/millrace.service', own('millrace.service'));
    writeFileIn(root, 'usr/share/doc/millrace/copyright', own('copyright'));
    const files = [...filesIn(root, ['{usr,lib}/**']), `${home}/${nodeInInstallation}`];
    mkdirSync(join(root, 'usr/bin'));
    for (const name of filesIn(join(installation, 'bin'), ['millrace', 'kafka-*.sh']))
      symlinkSync(`../lib/millrace/bin/${name}`, join(root, 'usr/bin', name));
    const sumOf = (path: string) =>
      createHash('md5')
        .update(readFileSync(join(root, path)))
        .digest('hex');
    const bytes = files.reduce((sum, path) => sum + statSync(join(root, path)).size, 0);
    writeFileIn(root, 'DEBIAN/control', controlOf(options, bytes));
    writeFileIn(root, 'DEBIAN/conffiles', `/${configuration}\n`);
    writeFileIn(root, 'DEBIAN/md5sums', files.map((path) => `${sumOf(path)}  ${path}\n`).join(''));
    for (const name of ['postinst', 'prerm', 'postrm']) writeFileIn(root, `DEBIAN/${name}`, own(name), 0o755);
    makeFoldersReadable(root);
    runProgram('dpkg-deb', ['--root-owner-group', `-Z${options.compression ?? 'xz'}`, '--build', root, output]);
  } finally {
    rmSync(root, { recursive: true });
  }
}

function controlOf({ processor, maintainer, version = manifest.version }: DebianOptions, bytes: number): string {
  // In Debian's order of versions, only a tilde puts 1.0.0-rc.1 before 1.0.0.
  return `Package: millrace
Version: ${version.replace('-', '~')}
Architecture: ${processors[processor]}
Maintainer: ${maintainer}
Installed-Size: ${Math.ceil(bytes / 1024)}
Depends: libc6 (>= 2.28), libstdc++6, libgcc-s1, libatomic1, passwd
Recommends: libgssapi-krb5-2, liblz4-1
Section: net
Priority: optional
Description: Apache Kafka broker and KRaft controller
 Millrace has the wire protocol, files, configuration keys and commands of
 Apache Kafka. This package needs neither Java nor Node.
`;
}

/**
 * `npm run release`: builds the release artifacts in `release/` from a clean checkout, and prints the next commands to
 * run. The version comes from package.json, and its section of CHANGELOG.md becomes the notes. Nothing is uploaded.
 *
 * `-- --system-image NAME` selects another Debian base image. With `-- --without-image`, Buildah is not needed.
 */
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { readSource, repositoryRoot } from '../source-files.ts';
import { makeDebianPackage } from './debian-package.ts';
import { buildah, buildImage, imageName } from './image.ts';
import { makeInstallation } from './installation.ts';
import { notesOf } from './notes.ts';
import { runProgram } from './run-program.ts';
import { makeSingleFile } from './single-file.ts';
import { type Architecture, hostArchitecture, manifest, processors } from './target-packages.ts';

const folder = join(repositoryRoot, 'release');
const { version } = manifest;

const printLine = (text: string): boolean => process.stdout.write(`${text}\n`);

function release(scratch: string): void {
  const options = { 'system-image': { type: 'string' }, 'without-image': { type: 'boolean' } } as const;
  const { 'system-image': systemImage, 'without-image': isWithoutImage } = parseArgs({ options }).values;
  const notes = checkedNotes();
  for (const program of isWithoutImage ? ['dpkg-deb'] : ['dpkg-deb', 'buildah']) runProgram(program, ['--version']);
  printLine('Checking the sources and the package …');
  runProgram('npm', ['run', '--silent', 'check']);
  runProgram('npm', ['run', '--silent', 'check:package']);

  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  // This also bundles the sources into dist/, from which all other artifacts are built.
  runProgram('npm', ['pack', '--silent', '--pack-destination', folder]);
  for (const processor of Object.keys(processors) as Architecture[]) makeFilesFor(processor, join(scratch, processor));
  if (!isWithoutImage) makeImageFile(scratch, systemImage);
  const names = readdirSync(folder).sort();
  const sumOf = (name: string) =>
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex');
  writeFileSync(join(folder, 'SHA256SUMS'), names.map((name) => `${sumOf(name)}  ${name}\n`).join(''));
  writeFileSync(join(folder, 'notes.md'), notes);

  printLine(`release/ has notes.md, SHA256SUMS and

    ${names.join('\n    ')}

When CI has passed for this commit, type the following, and attach the files to the release:

    git tag -a v${version} -F release/notes.md
    git push origin v${version}
    npm publish release/millrace-${version}.tgz`);
}

/** Throws unless this checkout can become a release. */
function checkedNotes(): string {
  const notes = notesOf(readSource('CHANGELOG.md'), version);
  if (notes === null) throw new Error(`CHANGELOG.md has no part "## ${version}"`);
  for (const path of ['docker/kubernetes/kustomization.yaml', 'docker/helm/millrace/Chart.yaml']) {
    if (!readSource(path).split(/\s+/).includes(version)) throw new Error(`${path} names another version`);
  }
  if (runProgram('git', ['status', '--porcelain']) !== '')
    throw new Error('the checkout has changes; commit them first');
  if (runProgram('git', ['tag', '--list', `v${version}`]) !== '')
    throw new Error(`v${version} was released already; raise the version`);
  return notes;
}

function makeFilesFor(processor: Architecture, installation: string): void {
  printLine(`Making the single file and the Debian package for ${processor} …`);
  makeInstallation(installation, processor);
  const name = join(folder, `millrace-${version}-linux-${processor}`);
  makeSingleFile(installation, name);
  copyFileSync(join(installation, 'sbom.cdx.json'), `${name}.cdx.json`);
  const maintainer = runProgram('git', ['log', '-1', '--format=%cn <%ce>']);
  const file = join(folder, `millrace_${version}_${processors[processor]}.deb`);
  makeDebianPackage(installation, file, { processor, maintainer });
}

/** The Dockerfile runs programs inside the image, so it is only built for this machine's architecture. */
function makeImageFile(scratch: string, systemImage: string | undefined): void {
  const processor = hostArchitecture();
  printLine(`Making the image for ${processor} …`);
  const [storage, archive] = [join(scratch, 'images'), join(scratch, 'image.tar')];
  const buildArguments = systemImage === undefined ? {} : { SYSTEM_IMAGE: systemImage };
  buildImage({ storage, installation: join(scratch, processor), buildArguments });
  buildah(storage, 'push', '--quiet', imageName, `docker-archive:${archive}:${imageName}`);
  writeFileSync(join(folder, `millrace-${version}-image-${processor}.tar.gz`), gzipSync(readFileSync(archive)));
  // Without root, only Buildah can remove files that belong to the image's user.
  buildah(storage, 'rmi', '--all', '--force');
}

const scratch = mkdtempSync(join(tmpdir(), 'millrace-release-'));
try {
  release(scratch);
} catch (error) {
  process.stderr.write(`no release: ${(error as Error).message}\n`);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

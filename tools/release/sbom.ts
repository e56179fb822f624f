/** An installation's software bill of materials, in CycloneDX format. */
import { isInBundle, type LockEntry, packageName, readLockedPackages } from '../shipped-packages.ts';
import { manifest } from './target-packages.ts';

/**
 * @param copied the paths of the packages that are beside the bundle.
 * @param licences the text of dist/licences.txt, which has a heading for each package in the bundle.
 */
export function sbomOf(copied: readonly string[], licences: string): string {
  const packages = Object.entries(readLockedPackages())
    .filter(([path, entry]) => copied.includes(path) || isInBundle(path, entry, licences))
    .map(([path, entry]) => componentOf(packageName(path), entry));
  const { node } = manifest.devDependencies;
  const runtime = {
    type: 'application',
    name: 'node',
    version: node,
    licenses: [{ expression: 'MIT' }],
    purl: `pkg:generic/node@${node}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
  };
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { ...componentOf('millrace', manifest), type: 'application' } },
    components: [runtime, ...new Map(packages.map((each) => [each.purl, each])).values()],
  };
  return `${JSON.stringify(sbom, null, 2)}\n`;
}

function componentOf(name: string, { version, license, integrity }: LockEntry) {
  const digest = /^sha512-(.*)$/.exec(integrity ?? '')?.[1];
  return {
    type: 'library',
    name,
    version,
    ...(license && { licenses: [{ expression: license }] }),
    ...(digest && { hashes: [{ alg: 'SHA-512', content: Buffer.from(digest, 'base64').toString('hex') }] }),
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
  };
}

/** Adds the Debian packages that system.sh has copied to an installation's list of contents: list-system.js SBOM */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

const folder = '/var/lib/dpkg/status.d';
const file = process.argv[2];
const sbom = JSON.parse(readFileSync(file, 'utf8'));
const system = readFileSync('/etc/os-release', 'utf8');
const ofSystem = (key) => new RegExp(`^${key}="?([^"\n]*)`, 'm').exec(system)?.[1];

for (const name of readdirSync(folder)) {
  const status = readFileSync(`${folder}/${name}`, 'utf8');
  const field = (key) => new RegExp(`^${key}: (.*)`, 'm').exec(status)[1];
  const version = field('Version');
  const id = `${ofSystem('ID')}/${encodeURIComponent(name)}@${encodeURIComponent(version)}`;
  const purl = `pkg:deb/${id}?arch=${field('Architecture')}&distro=${ofSystem('VERSION_CODENAME')}`;
  sbom.components.push({ type: 'library', name, version, purl });
}
writeFileSync(file, `${JSON.stringify(sbom, null, 2)}\n`);

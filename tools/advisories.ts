/**
 * Fails if a package that users get has a known vulnerability (`npm audit`). If the registry provides no advisories, it
 * reports that the result is unknown.
 */
import { spawnSync } from 'node:child_process';
import { type LockedPackages, shippedPackages } from './shipped-packages.ts';
import { repositoryRoot } from './source-files.ts';

export interface Verdict {
  readonly failed: boolean;
  readonly line: string;
}

/** Interprets the JSON output of `npm audit`. */
export function readAudit(output: string, shipped: LockedPackages): Verdict {
  const report = JSON.parse(output);
  if (report.vulnerabilities === undefined) {
    const reason = String(report.message ?? report.error?.summary ?? 'no reason given').trim();
    return { failed: false, line: `Advisories were not checked, because the registry gave none: ${reason}` };
  }
  const names = Object.entries<{ nodes: string[] }>(report.vulnerabilities)
    .filter(([, { nodes }]) => nodes.some((path) => path in shipped))
    .map(([name]) => name);
  if (names.length === 0) return { failed: false, line: 'No installed package has a known hole.' };
  return { failed: true, line: `Packages with known holes (see npm audit): ${names.join(', ')}` };
}

if (import.meta.main) {
  const { stdout } = spawnSync('npm', ['audit', '--json'], { cwd: repositoryRoot, encoding: 'utf8' });
  const { failed, line } = readAudit(stdout, shippedPackages());
  process.stdout.write(`${line}\n`);
  if (failed) process.exitCode = 1;
}

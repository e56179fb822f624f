/** Jars that tests need besides Apache Kafka's own. Maven installs them once, into a cache in the checkout. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { findProgram } from '../nodes/find-program.ts';
import { type Skippable, skipForWant } from '../nodes/skip.ts';

const cache = resolve(import.meta.dirname, '../../../.cache/java-jars');
const installTimeoutMs = 600_000;

/**
 * The class path (`<directory>/*`) with the artifacts (`group:artifact:version[:classifier]`) and their dependencies;
 * null if the test is skipped.
 */
export function requireJars(t: Skippable, name: string, artifacts: readonly string[]): string | null {
  const jars = join(cache, name);
  if (!existsSync(jars)) {
    const mvn = findProgram('mvn');
    if (mvn === null || findProgram('javac') === null) {
      skipForWant(t, 'Java or Maven');
      return null;
    }
    install(mvn, jars, artifacts);
  }
  return join(jars, '*');
}

/** Maven only downloads here, and ends before the optimizing compiler and a parallel collector would pay off. */
export function mavenEnv(): NodeJS.ProcessEnv {
  return { ...process.env, MAVEN_OPTS: process.env.MAVEN_OPTS ?? '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' };
}

function install(mvn: string, jars: string, artifacts: readonly string[]): void {
  mkdirSync(cache, { recursive: true });
  const partial = mkdtempSync(`${jars}.`);
  try {
    const dependencies = artifacts.map((artifact) => {
      const [group, id, version, classifier] = artifact.split(':');
      const kind = classifier === undefined ? '' : `<classifier>${classifier}</classifier>`;
      return `<dependency><groupId>${group}</groupId><artifactId>${id}</artifactId><version>${version}</version>${kind}</dependency>`;
    });
    const head =
      '<modelVersion>4.0.0</modelVersion><groupId>millrace</groupId><artifactId>jars</artifactId><version>1</version>';
    writeFileSync(
      join(partial, 'pom.xml'),
      `<project>${head}<dependencies>${dependencies.join('')}</dependencies></project>`,
    );
    const args = ['-q', '-B', 'dependency:copy-dependencies', `-DoutputDirectory=${join(partial, 'jars')}`];
    const done = spawnSync(mvn, args, { cwd: partial, env: mavenEnv(), encoding: 'utf8', timeout: installTimeoutMs });
    if (done.status !== 0)
      throw new Error(`Maven could not install ${artifacts.join(', ')}: ${done.stdout}${done.stderr}`);
    // Another process may have installed them meanwhile.
    if (!existsSync(jars)) renameSync(join(partial, 'jars'), jars);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}

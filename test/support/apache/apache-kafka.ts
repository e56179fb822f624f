/**
 * Apache Kafka for tests: its jars and its tools. ./apache-broker.ts starts a broker.
 *
 * There are two releases. Tests compare Millrace with `newest`; mixed clusters and data directories are also tried with
 * `previous`. Maven installs the jars of each once, into a cache in the checkout. MILLRACE_KAFKA_LIBS can name a
 * directory that holds the jars of `newest`.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { findProgram } from '../nodes/find-program.ts';
import { type CommandOptions, type CommandResult, runCommand } from '../nodes/run-command.ts';
import { type Skippable, skipForWant } from '../nodes/skip.ts';
import { makeTempDir } from '../nodes/temp-dir.ts';
import { archiveFlags, isArchiveTried, makeArchive } from './class-archive.ts';
import { javaProgram } from './java-program.ts';
import { mavenEnv } from './maven-jars.ts';

const versionOf = { newest: '4.4.0', previous: '4.3.1' } as const;
export type KafkaRelease = keyof typeof versionOf;

const root = resolve(import.meta.dirname, '../../..');
const installTimeoutMs = 600_000;

const classpaths = new Map<KafkaRelease, string | null>();

/**
 * Returns the class path (`<directory>/*`) of Apache Kafka's jars, installing them if needed. Null without Java or
 * Maven.
 */
export function apacheKafkaClasspath(release: KafkaRelease = 'newest', makesArchive = true): string | null {
  let classpath = classpaths.get(release);
  if (classpath === undefined) {
    const libs = findProgram('java') === null ? null : libsDirectory(release, makesArchive);
    classpath = libs === null ? null : join(libs, '*');
    classpaths.set(release, classpath);
  }
  return classpath;
}

/** Skips the test if Apache Kafka cannot run. Returns whether the test can continue. */
export function requireApacheKafka(t: Skippable, release: KafkaRelease = 'newest'): boolean {
  return apacheKafkaClasspath(release) !== null || skipForWant(t, 'Java or Maven');
}

/**
 * Like `requireApacheKafka`, for a test that only runs a small Java program. The class archive saves such a program
 * little, so the first run in a checkout does not wait for it to be made.
 */
export function requireKafkaClasses(t: Skippable): boolean {
  return apacheKafkaClasspath('newest', false) !== null || skipForWant(t, 'Java or Maven');
}

function cacheDirectory(release: KafkaRelease): string {
  return join(root, '.cache', `apache-kafka-${versionOf[release]}`);
}

/** An archive is tied to the location of its jars, and a checkout may be moved or copied along with its cache. */
function classArchive(release: KafkaRelease): string {
  const place = createHash('sha256').update(cacheDirectory(release)).digest('hex').slice(0, 8);
  return join(cacheDirectory(release), `classes-${place}.jsa`);
}

function libsDirectory(release: KafkaRelease, makesArchive: boolean): string | null {
  const named = release === 'newest' ? process.env.MILLRACE_KAFKA_LIBS : undefined;
  if (named !== undefined && named !== '') {
    if (!holdsJars(named)) throw new Error(`MILLRACE_KAFKA_LIBS names ${named}, which holds no kafka-clients jar`);
    return named;
  }
  const directory = cacheDirectory(release);
  const libs = join(directory, 'libs');
  const archive = classArchive(release);
  const lacksArchive = (): boolean => makesArchive && !isArchiveTried(archive);
  if (holdsJars(libs) && !lacksArchive()) return libs;
  const mvn = findProgram('mvn');
  if (mvn === null && !holdsJars(libs)) return null;
  withInstallLock(directory, () => {
    if (mvn !== null && !holdsJars(libs)) install(mvn, libs, versionOf[release]);
    if (lacksArchive()) makeArchive(archive, release);
  });
  return libs;
}

function holdsJars(directory: string): boolean {
  return existsSync(directory) && readdirSync(directory).some((name) => name.startsWith('kafka-clients-'));
}

/** Test files run in parallel processes, so one installs while the others wait. */
function withInstallLock(directory: string, run: () => void): void {
  mkdirSync(directory, { recursive: true });
  const lock = join(directory, 'install.lock');
  const giveUpAtMs = Date.now() + installTimeoutMs;
  const sleeper = new Int32Array(new SharedArrayBuffer(4));
  while (!tryLock(lock)) {
    if (Date.now() > giveUpAtMs) throw new Error(`another process holds ${lock}; remove it if there is none`);
    Atomics.wait(sleeper, 0, 0, 200);
  }
  try {
    run();
  } finally {
    rmSync(lock, { recursive: true, force: true });
  }
}

function tryLock(lock: string): boolean {
  try {
    mkdirSync(lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    const made = statSync(lock, { throwIfNoEntry: false });
    // A stale lock was left behind by a killed process.
    if (made !== undefined && Date.now() - made.mtimeMs > installTimeoutMs)
      rmSync(lock, { recursive: true, force: true });
    return false;
  }
}

function install(mvn: string, libs: string, version: string): void {
  const build = makeTempDir('millrace-maven-');
  writeFileSync(join(build, 'pom.xml'), pom(version));
  const partial = `${libs}.partial`;
  rmSync(partial, { recursive: true, force: true });
  const args = ['-q', '-B', 'dependency:copy-dependencies', `-DoutputDirectory=${partial}`];
  const done = spawnSync(mvn, args, { cwd: build, env: mavenEnv(), encoding: 'utf8', timeout: installTimeoutMs });
  if (done.status !== 0) {
    throw new Error(`Maven could not install Apache Kafka ${version}: ${done.stdout}${done.stderr}`);
  }
  mkdirSync(dirname(libs), { recursive: true });
  renameSync(partial, libs);
}

function pom(version: string): string {
  const log4j = (artifact: string) => dependency('org.apache.logging.log4j', artifact, '2.24.3');
  const kafka = (artifact: string) => dependency('org.apache.kafka', artifact, version, true);
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
<modelVersion>4.0.0</modelVersion><groupId>millrace</groupId><artifactId>apache-kafka</artifactId><version>1</version>
<dependencies>
${['kafka_2.13', 'kafka-tools', 'kafka-shell'].map(kafka).join('\n')}
${['log4j-core', 'log4j-api', 'log4j-slf4j-impl'].map(log4j).join('\n')}
</dependencies></project>
`;
}

function dependency(group: string, artifact: string, version: string, withoutSlf4j2 = false): string {
  const exclusion = withoutSlf4j2
    ? '<exclusions><exclusion><groupId>org.apache.logging.log4j</groupId><artifactId>log4j-slf4j2-impl</artifactId></exclusion></exclusions>'
    : '';
  return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>${exclusion}</dependency>`;
}

let quietLog: string | undefined;

/** JVM flags for short runs: a small heap and the quick compiler. Warnings and ACL denials go to standard error. */
export function javaFlags(heapMb = 256, release: KafkaRelease = 'newest'): string[] {
  if (quietLog === undefined) {
    quietLog = join(makeTempDir('millrace-log4j-'), 'log4j2.properties');
    writeFileSync(quietLog, quietLogProperties);
  }
  return [
    `-Xmx${heapMb}m`,
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    '-Xshare:auto',
    // Verifying the classes that are not in the archive only takes time.
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    // Warnings of the Java virtual machine, for example about the class archive, would mix with a tool's output.
    '-Xlog:disable',
    ...archiveFlags(classArchive(release)),
    '-Djava.awt.headless=true',
    `-Dlog4j2.configurationFile=${quietLog}`,
  ];
}

const quietLogProperties = `status = off
shutdownHook = disable
appender.err.type = Console
appender.err.name = err
appender.err.target = SYSTEM_ERR
appender.err.layout.type = PatternLayout
appender.err.layout.pattern = [%d] %p %m (%c)%n
rootLogger.level = warn
rootLogger.appenderRef.err.ref = err
logger.denials.name = kafka.authorizer.logger
logger.denials.level = info
`;

/**
 * Runs an Apache Kafka tool by its main class, or one of our `.java` source files with Kafka on the class path. Call
 * `requireApacheKafka` first.
 */
export function runTool(
  mainClassOrSource: string,
  args: readonly string[],
  options: CommandOptions & { readonly heapMb?: number; readonly release?: KafkaRelease } = {},
): Promise<CommandResult> {
  const path = apacheKafkaClasspath(options.release);
  if (path === null) throw new Error('Apache Kafka is not at hand');
  const program = mainClassOrSource.endsWith('.java')
    ? javaProgram(mainClassOrSource, path)
    : ['-cp', path, mainClassOrSource];
  return runCommand('java', [...javaFlags(options.heapMb, options.release), ...program, ...args], options);
}

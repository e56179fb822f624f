/** Builds the OpenMessaging benchmark and its driver for Kafka from their unchanged source, once, into `.cache/`. */
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { requireJars } from '../../test/support/apache/maven-jars.ts';
import { outputOf } from '../load/run-program.ts';

export const usualSource = 'https://github.com/openmessaging/benchmark.git';
export const benchmarkCommit = '85599891321cafa2fb7065a63f009b4bb5374288';

const home = resolve(import.meta.dirname, `../../.cache/openmessaging-${benchmarkCommit.slice(0, 12)}`);
/** Its own build makes the drivers of many other brokers too. */
const modules = ['driver-api', 'driver-kafka', 'benchmark-framework'];
/** What those three need. The version of the Kafka client is the one that the driver names. */
const artifacts = [
  'org.apache.kafka:kafka-clients:3.6.1',
  'com.beust:jcommander:1.48',
  'com.fasterxml.jackson.dataformat:jackson-dataformat-yaml:2.13.2',
  'com.google.guava:guava:31.1-jre',
  'commons-configuration:commons-configuration:1.10',
  'io.javalin:javalin:1.3.0',
  'org.apache.bookkeeper.stats:bookkeeper-stats-api:4.14.4',
  'org.asynchttpclient:async-http-client:2.12.3',
  'org.hdrhistogram:HdrHistogram:2.1.12',
  'org.projectlombok:lombok:1.18.34',
  'org.slf4j:slf4j-api:1.7.36',
  'org.slf4j:slf4j-simple:1.7.36',
];

const lombok = 'lombok.launch.AnnotationProcessorHider$AnnotationProcessor';

export interface Benchmark {
  /** Its source, with the files of workloads, drivers and payloads. */
  readonly directory: string;
  readonly classpath: string;
}

/** `source`: the address or the directory of a git repository that has the commit. */
export async function buildBenchmark(source: string): Promise<Benchmark> {
  const jars = requireJars({ skip: () => {} }, 'openmessaging-1', artifacts);
  if (jars === null) throw new Error('the OpenMessaging benchmark is built with javac and Maven, and one is missing');
  if (!existsSync(home)) {
    const partial = `${home}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial, { recursive: true });
    const git = (...args: string[]) => outputOf('git', ['-C', partial, ...args]);
    await git('init', '--quiet');
    await git('fetch', '--quiet', '--depth=1', existsSync(source) ? resolve(source) : source, benchmarkCommit);
    await git('checkout', '--quiet', benchmarkCommit);
    const files = globSync(modules.map((name) => join(partial, name, 'src/main/**/*.java')));
    // The server for remote workers is not needed: the load comes from this machine.
    const needed = files.filter((file) => !file.endsWith('/BenchmarkWorker.java'));
    await outputOf('javac', ['-nowarn', '-processor', lombok, '-cp', jars, '-d', join(partial, 'classes'), ...needed]);
    renameSync(partial, home);
  }
  return { directory: home, classpath: `${join(home, 'classes')}:${jars}` };
}

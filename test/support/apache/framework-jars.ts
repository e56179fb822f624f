/** The class paths of Kafka Streams and Kafka Connect; null if the test is skipped. */
import type { Skippable } from '../nodes/skip.ts';
import { requireJars } from './maven-jars.ts';

const logging = ['slf4j-impl', 'core'].map((name) => `org.apache.logging.log4j:log4j-${name}:2.24.3`);

export function requireStreams(t: Skippable): string | null {
  return requireJars(t, 'kafka-streams-4.4.0', ['org.apache.kafka:kafka-streams:4.4.0', ...logging]);
}

export function requireConnect(t: Skippable): string | null {
  const parts = ['runtime', 'mirror', 'file', 'json'].map((name) => `org.apache.kafka:connect-${name}:4.3.1`);
  return requireJars(t, 'connect-4.3.1', [...parts, ...logging]);
}

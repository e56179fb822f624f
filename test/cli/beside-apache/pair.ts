/** The Millrace and Apache Kafka brokers that the tests in this folder share. */
import { after } from 'node:test';
import { apacheKafkaClasspath } from '../../support/apache/apache-kafka.ts';
import { type SideBySide, startSideBySide } from '../../support/apache/side-by-side.ts';

/** Undefined if Apache Kafka cannot be run, so call `requireApacheKafka` first. */
export const nodes = (apacheKafkaClasspath() === null ? undefined : await startSideBySide()) as SideBySide;
after(() => nodes?.close());

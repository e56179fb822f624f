/** Installs both Apache Kafka releases up front, so that the first tests do not have to wait. */
import { apacheKafkaClasspath } from './apache-kafka.ts';

for (const release of ['newest', 'previous'] as const) {
  if (apacheKafkaClasspath(release) === null) throw new Error('Apache Kafka needs Java and Maven');
}

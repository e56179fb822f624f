/** Installs both releases of Apache Kafka, for which the first tests would otherwise wait. */
import { apacheKafkaClasspath } from './apache-kafka.ts';

for (const release of ['newest', 'previous'] as const) {
  if (apacheKafkaClasspath(release) === null) throw new Error('Apache Kafka needs Java and Maven');
}

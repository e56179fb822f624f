/**
 * Runs commands and tools against one shared pair of Millrace and Apache Kafka brokers. The import order matters,
 * because the first three files assert which topics and groups exist.
 */
import './beside-apache/api-versions.ts';
import './beside-apache/admin-tools.ts';
import './beside-apache/group-tools.ts';
import './beside-apache/topic-commands.ts';
import './beside-apache/record-commands.ts';
import './beside-apache/group-commands.ts';
import './beside-apache/performance-commands.ts';
import './beside-apache/share-commands.ts';
import './beside-apache/share-consumer.ts';
import './beside-apache/job-queue.ts';
import './beside-apache/share-requests.ts';
import './beside-apache/streams-commands.ts';
import './beside-apache/declared-clusters.ts';
import './beside-apache/delayed-records.ts';
import './beside-apache/broker-loggers.ts';
import './beside-apache/share-coordinators.ts';
import './beside-apache/console.ts';

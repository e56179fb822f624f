/**
 * Confluent's Python package. Its librdkafka is newer than that of Debian's kcat, and it has a client for schema
 * registries.
 */
import type { Skippable } from '../nodes/skip.ts';
import { requirePythonPackage } from './python-package.ts';

/** The environment in which Python finds the package, which is installed once; null if the test is skipped. */
export function requireConfluentKafka(t: Skippable): Readonly<Record<string, string>> | null {
  return requirePythonPackage(t, 'confluent-kafka[schemaregistry,avro,json,protobuf]', '2.16.1');
}

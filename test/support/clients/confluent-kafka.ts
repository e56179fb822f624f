/**
 * Confluent's Python package. Its librdkafka is newer than that of Debian's kcat, and it has a client for schema
 * registries.
 */
import type { Skippable } from '../nodes/skip.ts';
import { requirePythonPackage } from './python-package.ts';

/** Installs the package once, and returns the environment that Python needs to find it. Null if the test is skipped. */
export function requireConfluentKafka(t: Skippable): Readonly<Record<string, string>> | null {
  return requirePythonPackage(t, 'confluent-kafka[schemaregistry,avro,json,protobuf]', '2.16.1');
}

/** Parses the denials in Apache Kafka's and Millrace's audit logs into strings like `DESCRIBE TOPIC orders`. */
import { readFileSync } from 'node:fs';

/** Parses Apache Kafka's output, in which `javaFlags` enables the logging of denials. */
export function errorsOfApache(output: string): string[] {
  const line = / is Denied operation = (\w+) from host = \S+ on resource = (\w+):LITERAL:(.*) for request = /g;
  return Array.from(output.matchAll(line), ([, operation, type, name]) => textOf(operation!, type!, name!));
}

/** Parses the file at `millrace.audit.log`. */
export function errorsOfMillrace(file: string): string[] {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const { operation, resource, name } = JSON.parse(line) as Record<'operation' | 'resource' | 'name', string>;
    return textOf(operation, resource, name);
  });
}

function textOf(operation: string, type: string, name: string): string {
  return `${operation.replaceAll('_', '')} ${type}`.toUpperCase().concat(' ', name);
}

/**
 * How a container is configured: the variables of the images apache/kafka, confluentinc/cp-kafka and bitnami/kafka, and
 * a properties file that the user mounts.
 */
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { bitnamiPaths } from './bitnami-files.ts';
import { bitnamiSasl } from './bitnami-sasl.ts';
import { quorumDefaults } from './cluster-shape.ts';
import { type ConfigureStep, type Container, unlessGiven } from './container.ts';
import { dataDirectory } from './data-directory.ts';
import { bitnamiCertificates, secretsFolder } from './tls-variables.ts';
import { linesOfVariables } from './variables.ts';

/** Loopback is unreachable from outside the container. The operator controls exposure by publishing ports. */
const openGateway: ConfigureStep = (given) => unlessGiven(given, [['millrace.http.allow.anonymous', 'true']]);

const steps: readonly ConfigureStep[] = [
  bitnamiPaths,
  dataDirectory,
  openGateway,
  quorumDefaults,
  secretsFolder,
  bitnamiCertificates,
  bitnamiSasl,
];

/**
 * Builds the node's properties file from the mounted file, the environment overrides and defaults for the rest. Throws
 * CommandError or PropertiesError.
 *
 * @param mounted the text of the user's file, or empty if there is none.
 */
export function containerProperties(container: Container, mounted: string): string {
  let text = `${mounted}\n${linesOfVariables(container.environment).join('\n')}\n`;
  const properties = parseProperties(text);
  for (const step of steps) {
    for (const [key, value] of step(properties, container)) {
      properties.set(key, value);
      text += `${key}=${escaped(value)}\n`;
    }
  }
  return text;
}

function escaped(value: string): string {
  return value
    .replace(/\\|^[ \t\f]/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r');
}

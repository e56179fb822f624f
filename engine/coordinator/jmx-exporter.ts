import { readFileSync } from 'node:fs';
import { hostAndPort } from '../base/host-address.ts';
import type { Logger } from '../base/logger.ts';
import { exporterAgentOf } from '../metadata/config/java-network.ts';
import type { MetricsTask } from '../metrics/metrics-task.ts';

type Listener = MetricsTask['listener'];

/** Where the Prometheus JMX exporter's agent would listen, if the node's metrics may be served there too. */
export function exporterAddress(javaOptions: string, own: Listener, logger: Logger): Listener {
  const agent = exporterAgentOf(javaOptions);
  if (agent === null || (agent.port === own?.port && agent.host === own.host)) return null;
  const { host, port, file } = agent;
  const address = hostAndPort(host, port);
  const reason = own === null ? 'millrace.metrics.listener is empty' : protectionOf(file);
  if (reason !== null) {
    logger.warn({ address, reason }, "metrics are not served on the JMX exporter's address");
    return null;
  }
  logger.info({ address }, "opening the JMX exporter's address for metrics; the rules in its file do not apply");
  return { host, port };
}

/** Null if the agent would serve everybody. A key counts wherever it is, so that no form of YAML hides it. */
function protectionOf(file: string): string | null {
  try {
    const text = readFileSync(file, 'utf8').replace(/^[ \t]*#.*$/gm, '');
    // At the top level, `ssl` concerns the connection to a remote JVM.
    const keys = text.replace(/^ssl: *(true|false)\b/m, '');
    const isProtected = /\bhttpServer\b/.test(keys) && /\b(ssl|authentication)["']?\s*:/.test(keys);
    return isProtected ? `${file} asks for TLS or authentication` : null;
  } catch (error) {
    return `it is unknown whether its file asks for TLS or authentication: ${(error as Error).message}`;
  }
}

import { freePorts } from '#test/support/nodes/free-port.ts';
import type { TestCertificates } from '#test/support/nodes/test-certificates.ts';
import type { Options } from '../options.ts';
import { logRoot, type NodeFiles, writeNodeFiles } from '../peer/node-properties.ts';

export interface SecureFiles extends NodeFiles {
  /** The port of the TLS listener. `port` is plaintext. */
  readonly securePort: number;
}

/** Writes the files for a node with both a TLS listener and a plaintext listener. */
export async function writeSecureFiles(
  options: Options,
  certificates: TestCertificates,
  protocol: 'SSL' | 'SASL_SSL',
): Promise<SecureFiles> {
  const [port, controllerPort, securePort] = (await freePorts(3)) as [number, number, number];
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort},SECURE://localhost:${securePort}`;
  const files = await writeNodeFiles(logRoot(options.logRoot), {
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:${protocol}`,
    'listener.name.secure.sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    ...certificates.properties(certificates.keyStore('node', ['localhost'])),
    ...options.properties,
  });
  return { ...files, port, securePort };
}

/**
 * The threads that are clients of their own node get its certificates from the coordinator thread. So they follow
 * changed files and dynamic configs, and never use a store that the node has rejected.
 */
import { clientSideOf, type TlsMaterial } from '../../base/tls.ts';
import type { Link, Service } from '../../threads/link.ts';
import { linkToServer, serveAll } from '../channel-link.ts';

/** Resolves to what the node presents and trusts when it connects to a listener. */
export type MaterialSource = (listener: string) => Promise<TlsMaterial>;

const materialService: Service<string, TlsMaterial> = { name: 'tls-material', timeoutMs: 30_000, isRetried: true };

/** Several nodes may share a process, but never a log directory. */
function channelOf(properties: ReadonlyMap<string, string>): string {
  return `millrace tls ${properties.get('log.dirs') ?? properties.get('log.dir')}`;
}

export function serveMaterials(
  properties: ReadonlyMap<string, string>,
  materials: ReadonlyMap<string, TlsMaterial>,
): Disposable {
  return serveAll(channelOf(properties), (link) =>
    link.serve(materialService, (listener, reply) => {
      const material = materials.get(listener);
      if (material === undefined) return reply(new Error(`the node has no TLS listener ${listener}`));
      const { asClient: _, ...ofClient } = clientSideOf(material);
      reply(null, ofClient);
    }),
  );
}

export function nodeMaterials(properties: ReadonlyMap<string, string>): MaterialSource {
  let link: Link | undefined;
  return (listener) => {
    link ??= linkToServer(channelOf(properties));
    return link.call(materialService, listener);
  };
}

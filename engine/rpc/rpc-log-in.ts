import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import { SaslRejection } from '../security/sasl/exchange.ts';
import { type AskBroker, authenticate, renewalMs } from '../security/sasl/log-in.ts';
import { type NodeClientsOptions, nodeClients } from '../security/sasl/node-clients.ts';
import type { SaslConfig } from '../security/sasl/sasl-listeners.ts';

/** How this node logs in at the nodes behind one listener. */
export interface RpcAuthentication {
  /**
   * Logs in on a connection. Resolves to the time until the session must be renewed; null if the log-in failed.
   * Undefined if the listener asks for no log-in.
   */
  begin(ask: AskBroker): Promise<number | null> | undefined;
}

/** The connection was lost before an answer came. */
export class LostConnection extends Error {}

export interface NodeAuthenticationOptions extends Omit<NodeClientsOptions, 'config' | 'wasRefused'> {
  readonly config: () => SaslConfig;
  readonly random: Random;
  readonly logger: Logger;
}

export function nodeAuthentication({
  config,
  random,
  logger,
  ...others
}: NodeAuthenticationOptions): RpcAuthentication {
  let wasRefused = false;
  const failed = (error: Error): null => {
    wasRefused ||= error instanceof SaslRejection;
    if (!(error instanceof LostConnection)) {
      const { listenerName: listener } = others;
      logger.warn({ listener, reason: error.message }, 'this node could not log in at another node');
    }
    return null;
  };
  return {
    begin(ask) {
      const clients = nodeClients({ ...others, config: config(), wasRefused });
      return clients?.()
        .then((client) => authenticate(ask, client))
        .then((sessionMs) => {
          wasRefused = false;
          return renewalMs(sessionMs, random.below(1024) / 1024);
        })
        .catch(failed);
    },
  };
}

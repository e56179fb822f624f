/**
 * Both sides of GSSAPI (RFC 4752). The client sends its ticket, and the server replies with a token if the client asked
 * for mutual authentication. Then the server offers its security layers and the client chooses one, both in messages
 * that are signed with the session key. Kafka uses no security layer.
 */
import { refused, type SaslClient, SaslRejection, type SaslServer, type SaslStep, userPrincipal } from './exchange.ts';
import { type Kerberos, type KerberosCredentials, KerberosError, kerberosCauses, type ServiceKey } from './kerberos.ts';
import type { ShortNamer } from './kerberos-names.ts';

const noSecurityLayer = 1;
/** A bit mask of layers, and three bytes for the size of a layer's buffer. */
const layerMessage = Uint8Array.of(noSecurityLayer, 0, 0, 0);
/** The limit in Active Directory, whose tickets include the user's groups. */
const maxTokenBytes = 65_535;

type ServerState =
  | { readonly awaits: 'ticket' }
  | { readonly awaits: 'acknowledgement' | 'layer'; readonly context: Uint8Array; readonly name: string }
  /** A message is being processed, or the exchange has ended. */
  | { readonly awaits: 'nothing' };

export class GssapiServer implements SaslServer {
  private readonly kerberos: Kerberos;
  private readonly key: ServiceKey;
  private readonly shortName: ShortNamer;
  private state: ServerState = { awaits: 'ticket' };

  constructor(kerberos: Kerberos, key: ServiceKey, shortName: ShortNamer) {
    this.kerberos = kerberos;
    this.key = key;
    this.shortName = shortName;
  }

  async next(message: Uint8Array): Promise<SaslStep> {
    const { state } = this;
    this.state = { awaits: 'nothing' };
    if (state.awaits === 'nothing') return refused('a message arrived out of order');
    if (message.length > maxTokenBytes) return refused(`a token has more than ${maxTokenBytes} bytes`);
    try {
      if (state.awaits === 'ticket') return await this.accept(message);
      if (state.awaits === 'layer') return await this.finish(state.context, state.name, message);
      return await this.offerLayers(state.context, state.name);
    } catch (error) {
      if (!(error instanceof KerberosError)) throw error;
      // Kerberos itself tells clients these causes (KRB-ERROR). The details name files, so only the log gets them.
      const told = error.reason && `Authentication failed with SASL mechanism GSSAPI: ${kerberosCauses[error.reason]}`;
      return refused(error.message, told);
    }
  }

  private async accept(token: Uint8Array): Promise<SaslStep> {
    if (token.length === 0) return refused('the client sent no ticket');
    const { context, message, client, defaultRealm } = await this.kerberos.accept(this.key, token);
    // The rules cannot tell an escaped separator from a real one, nor undecodable names from each other.
    if (/[\\\ufffd]/.test(client)) return refused(`Malformed Kerberos name: ${client}`);
    const mapped = this.shortName(client, defaultRealm);
    if ('error' in mapped) return refused(mapped.error);
    if (message.length === 0) return this.offerLayers(context, mapped.name);
    this.state = { awaits: 'acknowledgement', context, name: mapped.name };
    return { kind: 'challenge', bytes: message };
  }

  private async offerLayers(before: Uint8Array, name: string): Promise<SaslStep> {
    const { context, message } = await this.kerberos.wrap(before, layerMessage);
    this.state = { awaits: 'layer', context, name };
    return { kind: 'challenge', bytes: message };
  }

  /** As in Apache Kafka, an authorization id after the layer is ignored. */
  private async finish(context: Uint8Array, name: string, wrapped: Uint8Array): Promise<SaslStep> {
    const { message } = await this.kerberos.unwrap(context, wrapped);
    if (message.length < layerMessage.length || message[0] !== noSecurityLayer)
      return refused('the client chose a security layer that was not offered');
    return { kind: 'authenticated', bytes: new Uint8Array(0), session: { principal: userPrincipal(name) } };
  }
}

/**
 * Gets a ticket for `service`, which is `name@host`. The server proves its identity by signing its offer. Throws
 * KerberosError.
 */
export async function gssapiClient(
  kerberos: Kerberos,
  credentials: KerberosCredentials,
  service: string,
  wasRefused?: boolean,
): Promise<SaslClient> {
  const ticket = await kerberos.initiate(credentials, service, wasRefused);
  let hasChosen = false;
  return {
    mechanism: 'GSSAPI',
    first: () => ticket.message,
    async next(challenge) {
      if (hasChosen) return null;
      hasChosen = true;
      const offer = await kerberos.unwrap(ticket.context, challenge);
      if (offer.message.length !== layerMessage.length || (offer.message[0]! & noSecurityLayer) === 0)
        throw new SaslRejection('the server requires a SASL security layer, which Kafka does not use');
      return (await kerberos.wrap(offer.context, layerMessage)).message;
    },
  };
}

import { type Command, Option } from 'commander';
import { parseAddresses } from '#client/addresses.ts';
import { connect } from '#client/client.ts';
import { jaasOf } from '#client/client-properties.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { schemasTopic as defaultSchemasTopic } from '#engine/base/feature-topics.ts';
import { isLoopback } from '#engine/base/host-address.ts';
import type { Logger } from '#engine/base/logger.ts';
import { millraceVersion } from '#engine/coordinator/version.ts';
import { jsonLogs } from '#engine/io/json-log.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import { httpAddress, parseGatewayListeners } from '#engine/metadata/config/http-listeners.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { httpListener } from '#engine/security/protocols.ts';
import { kerberosOptions, serviceNameKey, serviceNameOf } from '#engine/security/sasl/kerberos-settings.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import type { CertificateSource } from '#features/gateway/http/certificates.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { CommonOptions, Context } from '../context.ts';

interface GatewayCommandOptions extends CommonOptions {
  readonly bootstrapServer?: string;
  readonly listen: string;
  readonly schemasTopic: string;
  readonly allowedHosts?: string;
  readonly allowAnonymous?: true;
}

export function addGateway(program: Command, context: Context): void {
  program
    .command('gateway')
    .description('serve the schema registry and the REST proxy for any Kafka cluster, until stopped')
    .option('--bootstrap-server <host:port>', 'the bootstrap servers (default: --server)')
    .addOption(
      new Option('--listen <urls>', 'a comma-separated list of http://host:port or https://host:port').default(
        'http://127.0.0.1:8081',
      ),
    )
    .option('--schemas-topic <name>', 'the topic that holds the schemas', defaultSchemasTopic)
    .option('--allowed-hosts <names>', 'a comma-separated list of the host names of a reverse proxy')
    .option(
      '--allow-anonymous',
      'let remote callers use the client certificate of --command-config without authenticating',
    )
    .action(async (_options: object, command: Command) => {
      context.status = await serve(command.optsWithGlobals<GatewayCommandOptions>(), context);
    });
}

async function serve(options: GatewayCommandOptions, context: Context): Promise<number> {
  const { server, bootstrapServer = server, commandConfig, listen, schemasTopic, allowedHosts = '' } = options;
  const properties = commandConfig === undefined ? new Map<string, string>() : readPropertiesFile(commandConfig);
  // Loaded only here, because other commands do not need the gateway's packages.
  const { Gateway } = await import('#features/gateway/gateway.ts');
  const { accessSettings } = await import('#features/gateway/access-settings.ts');
  const { backupSettings } = await import('#features/gateway/console/backups.ts');
  using signals = new CommandSignals();
  const stopped = new Promise<void>((resolve) => {
    signals.signal.addEventListener('abort', () => resolve(), { once: true });
  });
  const listeners = listenersOf(listen);
  validateAddresses(bootstrapServer);
  const access = accessSettings((key) => properties.get(key) ?? null);
  const logger = loggerTo(context);
  const settings = {
    clientId: 'millrace-gateway',
    identityCheck: 'lenient' as const,
    ...clientSettings(properties),
    bootstrap: bootstrapServer,
  };
  const mechanisms = mechanismsOf(properties);
  const kerberosService = mechanisms.includes('GSSAPI') ? kerberosServiceOf(properties) : undefined;
  const allowed = namesIn(`${allowedHosts},${properties.get('millrace.http.allowed.hosts') ?? ''}`);
  const hasCertificate =
    settings.tls !== undefined && ['ssl.keystore.location', 'ssl.keystore.key'].some((key) => properties.has(key));
  const sharesCertificate = hasCertificate && mechanisms.length === 0;
  const isAllowed =
    options.allowAnonymous ?? /^true$/i.test(properties.get('millrace.http.allow.anonymous')?.trim() ?? '');
  if (mechanisms.length === 0) checkAnonymous(listeners, { sharesCertificate, isAllowed }, logger);
  try {
    await using gateway = await Gateway.start({
      cluster: settings,
      callers: { ...settings, authenticate: undefined, mechanisms, kerberosService },
      listeners,
      hosts: { allowed, isOpen: sharesCertificate },
      schemas: { name: schemasTopic, replicationFactor: 3 },
      version: millraceVersion(),
      logger,
      access,
      backups: backupSettings(properties),
      clusterName: properties.get('millrace.http.cluster.name'),
      audit: access.auditLog === null ? undefined : jsonLogs(logger)(access.auditLog),
      certificates: await certificatesIn(properties),
    });
    const addresses = listeners.map((each, index) => httpAddress(each, gateway.ports[index]!));
    context.say(`schema registry and REST proxy of ${bootstrapServer} on ${addresses.join(', ')}`);
    await Promise.race([stopped, warnIfUnreachable(settings, context)]);
    await stopped;
  } catch (error) {
    if (error instanceof KeyStoreError || (error as NodeJS.ErrnoException).syscall === 'listen')
      throw new CommandError((error as Error).message);
    throw error;
  }
  return 0;
}

/** Callers that do not authenticate act with the gateway's certificate, if it has one. Throws CommandError. */
function checkAnonymous(
  listeners: ReturnType<typeof listenersOf>,
  { sharesCertificate, isAllowed }: { readonly sharesCertificate: boolean; readonly isAllowed: boolean },
  logger: Logger,
): void {
  const rights = sharesCertificate ? "the rights of the gateway's client certificate" : 'the rights of User:ANONYMOUS';
  const open = listeners.find(({ host }) => !isLoopback(host));
  if (open !== undefined && sharesCertificate && !isAllowed) {
    throw new CommandError(
      `--listen has ${httpAddress(open, open.port)}, where other machines would get ${rights} without a login. Connect to a SASL listener, so that callers authenticate, or allow this with --allow-anonymous or millrace.http.allow.anonymous=true in --command-config`,
    );
  }
  if (open !== undefined || sharesCertificate)
    logger.warn({}, `callers do not authenticate: everybody who reaches the gateway has ${rights}`);
}

/** The gateway's server certificates. Keys without a listener prefix configure its broker connections instead. */
async function certificatesIn(properties: ReadonlyMap<string, string>): Promise<CertificateSource> {
  const { certificateSource } = await import('#features/gateway/http/certificates.ts');
  try {
    return certificateSource(
      tlsSettings((key) => properties.get(`listener.name.${httpListener}.${key}`) ?? null, 'server'),
    );
  } catch (error) {
    throw error instanceof ConfigError ? new CommandError(error.message) : error;
  }
}

function namesIn(list: string): string[] {
  return list.split(',').flatMap((name) => name.trim().toLowerCase() || []);
}

/**
 * The gateway connects whenever brokers become available, but a wrong address should be noticed. Throws CommandError.
 */
async function warnIfUnreachable(settings: ConnectSettings, { streams }: Context): Promise<void> {
  try {
    await (await connect(settings)).close();
  } catch (error) {
    if (error instanceof KeyStoreError) throw new CommandError(error.message);
    if (!(error instanceof NoResponse || error instanceof KafkaError)) throw error;
    streams.stderr.write(`${error.message}; requests fail until a broker responds\n`);
  }
}

/** If the gateway uses SASL, callers use the same mechanism with their own credentials. */
function mechanismsOf(properties: ReadonlyMap<string, string>): string[] {
  const isAsked = (properties.get('security.protocol') ?? '').toUpperCase().startsWith('SASL');
  return isAsked ? [properties.get('sasl.mechanism') ?? 'GSSAPI'] : [];
}

function kerberosServiceOf(properties: ReadonlyMap<string, string>): (host: string) => string {
  const name = serviceNameOf(kerberosOptions(jaasOf(properties)), properties.get(serviceNameKey) ?? null);
  return (host) => `${name}@${host}`;
}

function validateAddresses(addresses: string): void {
  try {
    parseAddresses(addresses);
  } catch (error) {
    throw error instanceof RangeError ? new CommandError(error.message) : error;
  }
}

function listenersOf(text: string) {
  try {
    return parseGatewayListeners(text.split(','), new Map());
  } catch (error) {
    throw error instanceof ConfigError ? new CommandError(`--listen: ${error.message}`) : error;
  }
}

function loggerTo({ streams }: Context): Logger {
  const write = (fields: object, message: string): void => {
    const { err } = fields as { err?: Error };
    streams.stderr.write(`${message}${err === undefined ? '' : `: ${err.message}`}\n`);
  };
  return { debug: () => undefined, info: () => undefined, warn: write, error: write };
}

import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { KafkaError, NoResponse, throwIfError } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { ClientLog } from '#engine/base/client-log.ts';
import type { Logger } from '#engine/base/logger.ts';
import { sharedMs } from '#engine/io/clock.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { HttpError } from '../common/http-error.ts';
import { KafkaSchemaLog, type SchemaTopic } from '../common/schemas/schema-log.ts';
import { RegistryState } from '../common/schemas/state.ts';
import { type Audit, GatewayAccessControl } from './access-control.ts';
import { type AccessSettings, accessSettings } from './access-settings.ts';
import { CallerClients } from './caller-clients.ts';
import type { CallerSettings } from './caller-connections.ts';
import { type BackupSettings, backupSettings } from './console/backups.ts';
import { withOperationErrors } from './console/errors.ts';
import { TopicHistory } from './console/history/topic-history.ts';
import { TopicSampler } from './console/history/topic-sampler.ts';
import { MaintenanceRuns } from './console/maintenance/runs.ts';
import { builtConsole, pageRoutes } from './console/pages.ts';
import { consoleRoutes } from './console/routes.ts';
import type { ConsoleServices, CurrentCaller } from './console/services.ts';
import type { TrafficSample } from './console/traffic.ts';
import { makeApplication, type RouteGroup } from './http/application.ts';
import type { CertificateSource } from './http/certificates.ts';
import { openApiOf } from './http/openapi.ts';
import type { Route } from './http/route.ts';
import { gatewayLimits, type HostRules, type HttpListener, type HttpService, listen } from './http/server.ts';
import { Registry } from './registry/registry.ts';
import { registryContentTypes } from './registry/responses.ts';
import { registryRoutes } from './registry/routes.ts';
import { TopicAccess } from './registry/topic-access.ts';
import { errorOf, errorOfV3 } from './rest/errors.ts';
import { routesV2, routesV3 } from './rest/routes.ts';
import { Consumers } from './rest/v2/consumers.ts';
import { restContentType } from './rest/v2/content-type.ts';
import type { RestServices } from './rest/v2/topics.ts';
import { SchemaProcesses } from './schema-processes.ts';
import { SchemaPublisher } from './schema-publisher.ts';
import { SchemaTopicMonitor } from './schema-topic-monitor.ts';
import { Payloads } from './shared/payloads.ts';

/** Brokers learn of a new topic at different times. */
const unseenMs = 2000;
const clientLogTickMs = 5000;

export interface GatewayOptions {
  /** The gateway's own connection, which it uses to read and write schemas. */
  readonly cluster: ConnectSettings;
  /** The connections made on behalf of callers. */
  readonly callers: CallerSettings;
  readonly listeners: readonly HttpListener[];
  readonly hosts?: HostRules;
  /** For HTTPS listeners. */
  readonly certificates?: CertificateSource;
  readonly access?: AccessSettings;
  /** Receives an entry for each mutating request. */
  readonly audit?: Audit | undefined;
  readonly schemas: SchemaTopic;
  readonly version: string;
  readonly logger: Logger;
  /** Traffic of the broker that the gateway is part of. */
  readonly traffic?: readonly TrafficSample[];
  /** The backups that the console lists. */
  readonly backups?: BackupSettings;
  /** The name that the console shows instead of the cluster ID. */
  readonly clusterName?: string | undefined;
  /** The sampling interval of the history charts. */
  readonly historyEveryMs?: number;
  /** How often the schema topic is checked for expiry and lost records. */
  readonly schemaCheckIntervalMs?: number;
  /** The shared memory behind `SchemaIds`, in which the host broker's shards look up schemas. */
  readonly schemaIds?: SharedArrayBuffer;
}

/**
 * HTTP for a Kafka cluster: the schema registry, the REST proxy and the web console. The gateway is a client of the
 * public protocol, so it works with any Kafka cluster.
 */
export class Gateway implements AsyncDisposable {
  readonly #options: GatewayOptions;
  /** For the lines that callers can cause without authenticating. */
  readonly #clientLog: ClientLog;
  readonly #clientLogTimer = setInterval(() => this.#clientLog.tick(), clientLogTickMs).unref();
  readonly #publisher: SchemaPublisher | undefined;
  readonly #schemaLog: KafkaSchemaLog;
  readonly #monitor: SchemaTopicMonitor;
  readonly #schemaProcesses = new SchemaProcesses();
  readonly #registry: Registry;
  readonly #services: HttpService[] = [];
  readonly #consumers = new Consumers();
  readonly #rest: RestServices;
  readonly #callers: CallerClients;
  readonly #accessControl: GatewayAccessControl;
  readonly #access: TopicAccess;
  readonly #history = new TopicHistory();
  readonly #runs = new MaintenanceRuns(
    () => this.#callers.lastingClient(),
    (error) => this.#options.logger.error({ err: error }, 'a console operation failed'),
  );
  #sampler: TopicSampler | undefined;
  #client: Promise<Client> | null = null;

  private constructor(options: GatewayOptions) {
    const { logger, schemas, schemaIds } = options;
    const publisher = schemaIds && new SchemaPublisher(schemaIds, logger);
    const state = new RegistryState(publisher?.changed.bind(publisher));
    this.#publisher = publisher;
    this.#options = options;
    this.#clientLog = new ClientLog(ClientLog.allocate(), logger, sharedMs);
    this.#callers = new CallerClients(options.callers);
    const { access = accessSettings(() => null), audit } = options;
    this.#accessControl = new GatewayAccessControl({ callers: this.#callers, access, audit, logger: this.#clientLog });
    this.#access = new TopicAccess(schemas.name);
    this.#monitor = new SchemaTopicMonitor(schemas.name, logger, schemaIds);
    this.#schemaLog = new KafkaSchemaLog({
      client: () => this.#getClient(),
      // With subject ACLs, the registry has authorized the change, and no caller needs access to the schema topic.
      writer: () => (access.hasSubjectAcls ? this.#getClient() : this.#authorize('Write')),
      state,
      topic: schemas,
      checked: (problem) => this.#monitor.checked(problem),
      passedOver: (offset, reason) =>
        logger.warn({ topic: schemas.name, offset, reason }, 'skipping a record that is not a schema registry record'),
    });
    const acls = access.hasSubjectAcls ? this.#access.subjectAcls(() => this.#callers.client()) : null;
    this.#registry = new Registry(state, this.#schemaLog, (task) => this.#schemaProcesses.run(task), acls);
    this.#rest = {
      client: () => this.#callers.client(),
      lastingClient: () => this.#callers.lastingClient(),
      producer: () => this.#callers.producer(),
      payloads: new Payloads(() => this.#readyRegistry()),
    };
  }

  /** Rejects with the system's error if an address cannot be listened on. */
  static async start(options: GatewayOptions): Promise<Gateway> {
    const gateway = new Gateway(options);
    try {
      const respond = makeApplication({
        groups: gateway.#groups(),
        maxBodyBytes: gatewayLimits.bodyBytes,
        accessControl: gateway.#accessControl,
        failed: (error) => options.logger.error({ err: error }, 'an HTTP request failed'),
      });
      const { hosts, certificates, logger } = options;
      const failed = (error: unknown): void =>
        logger.error({ err: error }, 'the new certificates of the gateway cannot be used; the old ones stay in use');
      const refused = (client: string, reason: string): void =>
        gateway.#clientLog.warn({ client, reason }, 'the gateway has refused a connection');
      const settings = { ...(hosts && { hosts }), certificates, failed, refused, listeners: options.listeners };
      for (const listener of options.listeners) gateway.#services.push(await listen(listener, respond, settings));
      gateway.#publisher?.follow(gateway.#schemaLog, gateway.#registry.state);
      gateway.#monitor.start(gateway.#schemaLog, options.schemaCheckIntervalMs);
      if (options.listeners.length > 0) gateway.#sample();
      return gateway;
    } catch (error) {
      await gateway[Symbol.asyncDispose]();
      throw error;
    }
  }

  get ports(): number[] {
    return this.#services.map(({ port }) => port);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#clientLogTimer);
    const published = this.#publisher?.[Symbol.asyncDispose]();
    const monitored = this.#monitor[Symbol.asyncDispose]();
    const sampled = this.#sampler?.[Symbol.asyncDispose]();
    await Promise.all(this.#services.map((service) => service[Symbol.asyncDispose]()));
    await this.#runs[Symbol.asyncDispose]();
    this.#schemaProcesses[Symbol.dispose]();
    await Promise.all([this.#consumers, this.#schemaLog].map((each) => each[Symbol.asyncDispose]()));
    await this.#callers[Symbol.asyncDispose]();
    const client = await this.#client?.catch(() => null);
    await client?.close();
    await Promise.all([published, monitored, sampled]);
  }

  #sample(): void {
    const { historyEveryMs: everyMs, logger } = this.#options;
    this.#sampler = new TopicSampler({
      cluster: this.#options.cluster,
      history: this.#history,
      failed: (error) => logger.error({ err: error }, 'the console has stopped recording topic history'),
      ...(everyMs !== undefined && { everyMs }),
    });
  }

  #groups(): RouteGroup[] {
    const groups: RouteGroup[] = [
      { ...registryContentTypes, routes: this.#routes(), errorOf: storeFailure },
      { contentType: restContentType, routes: routesV2(this.#rest, this.#consumers), errorOf },
      { contentType: 'application/json', routes: routesV3(this.#rest), errorOf: errorOfV3 },
      {
        contentType: 'application/json',
        routes: consoleRoutes(this.#console()),
        errorOf: withOperationErrors(errorOf),
      },
      { contentType: 'application/json', routes: this.#accessControl.routes },
    ];
    const all = groups.flatMap(({ routes }) => routes);
    const page: Route = {
      method: 'GET',
      path: '/openapi.json',
      isPublic: true,
      summary: 'This OpenAPI document',
      handle: () => openApiOf([...all, page], this.#options.version),
    };
    return [...groups, { contentType: 'application/json', routes: [page] }];
  }

  #console(): ConsoleServices {
    const { version, traffic = [], schemas, backups = backupSettings(new Map()) } = this.#options;
    const { client, payloads } = this.#rest;
    return {
      client,
      ownClient: () => this.#getClient(),
      clusterName: this.#options.clusterName?.trim() || undefined,
      payloads,
      version,
      traffic,
      schemasTopic: schemas.name,
      hasSubjectAcls: this.#options.access?.hasSubjectAcls,
      history: this.#history,
      runs: this.#runs,
      backups,
      caller: () => this.#caller(),
    };
  }

  #caller(): CurrentCaller {
    const { identity, mayChange, logsOut } = this.#accessControl;
    return { user: identity.name, mayChange, logsOut };
  }

  #routes(): Route[] {
    const { version } = this.#options;
    return [
      ...pageRoutes(builtConsole()),
      {
        method: 'GET',
        path: '/v1/metadata/id',
        summary: 'The id of the cluster',
        handle: async () => {
          const client = await this.#callers.client();
          const { errorCode, errorMessage, clusterId } = await client.call(apiKey.DescribeCluster, {});
          throwIfError(errorCode, 'DescribeCluster', errorMessage);
          const clusters = { 'kafka-cluster': clusterId, 'schema-registry-cluster': this.#options.schemas.name };
          return { id: '', scope: { path: [], clusters } };
        },
      },
      {
        method: 'GET',
        path: '/v1/metadata/version',
        isPublic: true,
        summary: 'The version of this server',
        handle: () => ({ version }),
      },
      {
        method: 'GET',
        path: '/v1/metadata/deployment',
        summary: 'Attributes of this deployment: none',
        handle: () => ({ attributes: [] }),
      },
      ...registryRoutes(() => this.#readyRegistry()),
    ];
  }

  /** Returns the registry once it has caught up with all earlier writes. */
  async #readyRegistry(): Promise<Registry> {
    if (this.#options.access?.hasSubjectAcls) {
      // The caller is authenticated here, and authorized for each subject.
      await this.#callers.client();
      await this.#schemaLog.ready();
    } else await this.#authorize('Read');
    return this.#registry;
  }

  /** The caller's client, after a check of the caller's permission for schemas. Throws HttpError. */
  async #authorize(operation: 'Read' | 'Write'): Promise<Client> {
    const caller = await this.#callers.client();
    await this.#schemaLog.ready();
    const endMs = performance.now() + unseenMs;
    while (!(await this.#access.need(operation, caller)) && this.#schemaLog.hasTopic) {
      if (performance.now() > endMs)
        throw new HttpError(50001, `a broker does not know the topic ${this.#options.schemas.name} yet`);
      await sleep(20);
    }
    return caller;
  }

  #getClient(): Promise<Client> {
    this.#client ??= connect(this.#options.cluster).catch((error) => {
      this.#client = null;
      throw error;
    });
    return this.#client;
  }
}

/** Registry clients retry after these errors. */
function storeFailure(error: unknown): HttpError | undefined {
  if (error instanceof NoResponse) return new HttpError(50002, error.message);
  return error instanceof KafkaError ? new HttpError(50001, error.message) : undefined;
}

import { alterConfigs, type ConfigChanges } from '#client/alter-configs.ts';
import { type ConfigResource, configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribeConfigsResourceResult } from '#engine/protocol/generated/describe-configs-response.js';
import { HttpError } from '../../../common/http-error.ts';
import { flag, oneOf, text } from '../../http/jackson-shapes.ts';
import { jsonWithList } from '../../http/json-list.ts';
import { writeJson } from '../../http/json-text.ts';
import { Reply, type Route, withBody } from '../../http/route.ts';
import { listOf, object, optional, scalar, type ValueOf } from '../../http/shapes.ts';
import { errorOf } from '../errors.ts';
import type { RestServices } from '../v2/topics.ts';
import { brokerNamed, type ClusterCall, clusterHandler } from './services.ts';

type Config = DescribeConfigsResourceResult;

const entry = object({ name: text, value: optional(scalar), operation: optional(oneOf('SET', 'DELETE')) });
const alteration = object({ data: listOf(entry), validate_only: optional(flag) });
const alterationOfTopics = object({
  data: listOf(object({ topic_name: text, configs: listOf(entry) })),
  validate_only: optional(flag),
});

/** A resource type with configs, including its route prefix and its kind in responses. */
interface ConfigurableResource {
  readonly path: string;
  readonly kind: string;
  readonly type: ConfigResource['type'];
  /** The resource name in a request; empty for the cluster-wide broker defaults. */
  readonly nameIn: (request: ClusterCall) => string;
  /** The path segments of the resource's URL. */
  readonly linksOf: (name: string) => readonly string[];
  readonly fieldsOf: (name: string) => object;
  /** Only configs that are set can be listed, so any name is accepted. */
  readonly hasAnyName?: true;
}

const topics: ConfigurableResource = {
  path: '/clusters/:cluster/topics/:topic/configs',
  kind: 'KafkaTopicConfig',
  type: resourceType.topic,
  nameIn: ({ call }) => call.part('topic'),
  linksOf: (name) => ['topics', name, 'configs'],
  fieldsOf: (name) => ({ topic_name: name }),
};
const brokers: ConfigurableResource = {
  path: '/clusters/:cluster/brokers/:broker/configs',
  kind: 'KafkaBrokerConfig',
  type: resourceType.broker,
  nameIn: (request) => String(brokerNamed(request).brokerId),
  linksOf: (name) => ['brokers', name, 'configs'],
  fieldsOf: (name) => ({ broker_id: Number(name) }),
};
const allBrokers: ConfigurableResource = {
  path: '/clusters/:cluster/broker-configs',
  kind: 'KafkaClusterConfig',
  type: resourceType.broker,
  nameIn: () => '',
  linksOf: () => ['broker-configs'],
  fieldsOf: () => ({ config_type: 'BROKER' }),
  hasAnyName: true,
};

const sources: Readonly<Record<number, string>> = {
  [configSource.topic]: 'DYNAMIC_TOPIC_CONFIG',
  [configSource.broker]: 'DYNAMIC_BROKER_CONFIG',
  [configSource.allBrokers]: 'DYNAMIC_DEFAULT_BROKER_CONFIG',
  [configSource.file]: 'STATIC_BROKER_CONFIG',
  [configSource.default]: 'DEFAULT_CONFIG',
  [configSource.brokerLogger]: 'DYNAMIC_BROKER_LOGGER_CONFIG',
};

/** Topic, broker and cluster-wide configs. */
export function configRoutes(services: RestServices): Route[] {
  // A dash stands for all topics, or all brokers, so these routes come first.
  return [
    ...routesOfAll(services),
    ...[topics, brokers, allBrokers].flatMap((configured) => routesOf(services, configured)),
  ];
}

function routesOfAll(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/clusters/:cluster/topics/-/configs',
      summary: 'Configurations of all topics',
      handle: clusterHandler(services, async (request) => {
        const { data: _, ...head } = request.links.list('KafkaTopicConfigList', topics.linksOf('-'), []);
        const list = await jsonWithList(head, 'data', configsOfAllTopics(request));
        return new Reply(200, list, { 'Content-Type': 'application/json' });
      }),
    },
    {
      method: 'GET',
      path: '/clusters/:cluster/brokers/-/configs',
      summary: 'Configurations of each broker',
      handle: clusterHandler(services, async (request) => {
        const names = request.cluster.brokers.map(({ brokerId }) => String(brokerId));
        const all = await Promise.all(names.map((name) => describedConfigs(request, brokers, name)));
        return request.links.list('KafkaBrokerConfigList', brokers.linksOf('-'), all.flat());
      }),
    },
    withBody(alterationOfTopics, {
      method: 'POST',
      path: '/clusters/:cluster/topics/-/configs:alter',
      summary: 'Changes configurations of several topics',
      handle: clusterHandler(services, async (request) => {
        const { data, validate_only: validateOnly = false } = await request.call.body();
        const changes = data.map(({ topic_name: name, configs }) => ({ name, ...changesOf(configs), validateOnly }));
        for (const { name, ...change } of changes) await requireKnownConfigs(request, topics, name, change);
        const failures: object[] = [];
        for (const { name, ...change } of changes) {
          const error = await captureError(() => alterConfigs(request.client, { type: topics.type, name }, change));
          if (error !== null) failures.push({ topic_name: name, error_code: error.code, message: error.message });
        }
        if (failures.length === 0) return new Reply(204, null);
        return new Reply(207, writeJson({ failures }), { 'Content-Type': 'application/json' });
      }),
    }),
  ];
}

function routesOf(services: RestServices, configured: ConfigurableResource): Route[] {
  const { path, type, nameIn } = configured;
  const change = async (request: ClusterCall, changes: ConfigChanges): Promise<Reply> => {
    const name = nameIn(request);
    await requireKnownConfigs(request, configured, name, changes);
    await alterConfigs(request.client, { type, name }, changes);
    return new Reply(204, null);
  };
  return [
    {
      method: 'GET',
      path,
      summary: 'Configurations',
      handle: clusterHandler(services, async (request) => {
        const name = nameIn(request);
        const data = await describedConfigs(request, configured, name);
        return request.links.list(`${configured.kind}List`, configured.linksOf(name), data);
      }),
    },
    {
      method: 'GET',
      path: `${path}/:name`,
      summary: 'One configuration',
      handle: clusterHandler(services, async (request) => {
        const [resource, name] = [nameIn(request), request.call.part('name')];
        const configs = await configsOf(request, configured, resource);
        const found = configs.find((config) => config.name === name);
        if (found === undefined) throw new HttpError(404, `Config ${name} cannot be found.`);
        return describedConfig(request, configured, resource, found);
      }),
    },
    withBody(object({ value: scalar }), {
      method: 'PUT',
      path: `${path}/:name`,
      summary: 'Sets a configuration',
      handle: clusterHandler(services, async (request) => {
        const { value } = await request.call.body();
        return change(request, { set: new Map([[request.call.part('name'), value]]) });
      }),
    }),
    {
      method: 'DELETE',
      path: `${path}/:name`,
      summary: 'Resets a configuration to its default',
      handle: clusterHandler(services, (request) => change(request, { remove: [request.call.part('name')] })),
    },
    withBody(alteration, {
      method: 'POST',
      path: `${path}:alter`,
      summary: 'Changes several configurations at once',
      handle: clusterHandler(services, async (request) => {
        const { data, validate_only: validateOnly = false } = await request.call.body();
        return change(request, { ...changesOf(data), validateOnly });
      }),
    }),
  ];
}

/** Throws HttpError for a setting without a value. */
function changesOf(data: readonly ValueOf<typeof entry>[]): Required<Pick<ConfigChanges, 'set' | 'remove'>> {
  const set = new Map<string, string>();
  for (const { name, value, operation } of data) {
    if (operation === 'DELETE') continue;
    if (value === undefined) throw new HttpError(422, `the value of ${name} is missing`);
    set.set(name, value);
  }
  return { set, remove: data.filter(({ operation }) => operation === 'DELETE').map(({ name }) => name) };
}

/** Rejects unknown config names, which brokers would accept and ignore. Throws HttpError. */
async function requireKnownConfigs(
  request: ClusterCall,
  configured: ConfigurableResource,
  resource: string,
  { set = new Map(), remove = [] }: ConfigChanges,
): Promise<void> {
  if (configured.hasAnyName === true) return;
  const configs = await configsOf(request, configured, resource);
  const names = new Set(configs.map(({ name }) => name));
  // Listener-prefixed configs are listed only when they are set.
  const unknown = [...set.keys(), ...remove].find((name) => !names.has(name) && !name.startsWith('listener.name.'));
  if (unknown !== undefined) throw new HttpError(404, `Config ${unknown} cannot be found for ${resource}.`);
}

/** Null if `change` succeeds. */
async function captureError(change: () => Promise<void>): Promise<HttpError | null> {
  try {
    await change();
    return null;
  } catch (error) {
    const rejection = errorOf(error);
    if (rejection === undefined) throw error;
    return rejection;
  }
}

async function configsOf(
  { client }: ClusterCall,
  { type }: ConfigurableResource,
  name: string,
): Promise<readonly Config[]> {
  const [configs = []] = await describeConfigs(client, [{ type, name }], { includeSynonyms: true });
  return configs;
}

async function describedConfigs(
  request: ClusterCall,
  configured: ConfigurableResource,
  name: string,
): Promise<object[]> {
  return (await configsOf(request, configured, name)).map((each) => describedConfig(request, configured, name, each));
}

/** Streams one topic at a time, because a cluster may have many. */
async function* configsOfAllTopics(request: ClusterCall): AsyncGenerator<object[], void, void> {
  for (const { name } of (await request.client.admin.listTopics()).visible) {
    try {
      yield await describedConfigs(request, topics, name);
    } catch (error) {
      // The topic was deleted a moment ago.
      if (!(error instanceof KafkaError) || error.code !== errorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error;
    }
  }
}

function describedConfig(
  request: ClusterCall,
  { kind, linksOf, fieldsOf }: ConfigurableResource,
  resource: string,
  config: Config,
): object {
  const { name, value, readOnly, isSensitive, synonyms } = config;
  return request.links.resource(kind, [...linksOf(resource), name], {
    ...fieldsOf(resource),
    name,
    value,
    is_default: config.configSource === configSource.default,
    is_read_only: readOnly,
    is_sensitive: isSensitive,
    source: sources[config.configSource] ?? 'UNKNOWN',
    synonyms: synonyms.map((each) => ({
      name: each.name,
      value: each.value,
      source: sources[each.source] ?? 'UNKNOWN',
    })),
  });
}

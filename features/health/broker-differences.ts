/** Finds settings that differ between brokers, although a partition or a client must be treated alike on each. */

import type { Client } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { nodeKeys } from '#engine/metadata/config/definitions.ts';
import { valueToString } from '#engine/metadata/config/types.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { abbreviateList } from '../common/text/names-text.ts';
import { printable } from '../common/text/printable.ts';
import { exactDurationText, unitMs } from '../common/text/units.ts';

type Configs = ReadonlyMap<string, string | null>;

const risks: readonly (readonly [consequence: string, keys: readonly RegExp[]])[] = [
  [
    'A broker can delete records or offsets that the others keep.',
    [
      /^log\.(local\.)?retention\.(ms|bytes)$/,
      /^log\.(cleanup\.policy|message\.timestamp\.type)$/,
      /^log\.cleaner\.(delete\.retention|(min|max)\.compaction\.lag)\.ms$/,
      /^(offsets\.retention\.minutes|remote\.log\.storage\.system\.enable|delete\.topic\.enable)$/,
    ],
  ],
  [
    'The durability of a write depends on which node leads.',
    [
      /^(min\.insync\.replicas|unclean\.leader\.election\.enable|log\.flush\.interval\.(messages|ms))$/,
      /^millrace\.write\.caching$/,
      /\.(replication\.factor|min\.isr)$/,
      /^(producer|transactional)\.id\.expiration\.ms$/,
    ],
  ],
  [
    'What a client may do depends on which broker it reaches.',
    [
      /^(authorizer\.class\.name|super\.users|allow\.everyone\.if\.no\.acl\.found|auto\.create\.topics\.enable)$/,
      /(^|\.)ssl\.(client\.auth|enabled\.protocols|cipher\.suites|endpoint\.identification\.algorithm|principal\.mapping\.rules)$/,
      /(^|\.)(sasl\.enabled\.mechanisms|connections\.max\.reauth\.ms|sasl\.oauthbearer\.expected\.\w+)$/,
      /^millrace\.(ssl|sasl)\./,
      /^millrace\.(schema\.subject\.acls\.enable|http\.(allow\.anonymous|editors))$/,
      /^listeners$/,
    ],
  ],
];

/** Throws KafkaError and NoResponse. */
export async function brokerDifferences(client: Client): Promise<Diagnostic[]> {
  const { brokers } = await client.call(apiKey.Metadata, { topics: [] });
  if (brokers.length < 2) return [];
  const read = async (node: number) => {
    const [configs] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    return [node, configs] as const;
  };
  return differencesOf(
    new Map(
      await Promise.all(
        brokers
          .map(({ nodeId }) => nodeId)
          .sort((a, b) => a - b)
          .map(read),
      ),
    ),
  );
}

interface LiveConfig {
  readonly name: string;
  readonly value: string | null;
  readonly isSensitive: boolean;
  readonly configSource: number;
}

/** Differences are normal during a rolling change, so they change no exit code. */
export function differencesOf(described: ReadonlyMap<number, readonly LiveConfig[]>): Diagnostic[] {
  const brokers = [...described].map(([node, configs]) => ({
    node,
    values: comparable(new Map(configs.map(({ name, value }) => [name, value]))),
    // Apache Kafka hides the values of keys that it does not define, such as super.users.
    hidden: new Set(configs.filter(({ isSensitive }) => isSensitive).map(({ name }) => name)),
  }));
  // A key that nobody has set can differ only between releases.
  const set = [...described.values()].flat().filter((each) => each.configSource !== configSource.default);
  return [...new Set(['log.retention.ms', ...set.map(({ name }) => name)])].flatMap((key) => {
    const [consequence] = risks.find(([, keys]) => keys.some((each) => each.test(key))) ?? [];
    if (consequence === undefined) return [];
    const known = brokers.filter(({ hidden, values }) => !hidden.has(key) && appliesTo(values, key));
    const groups = Map.groupBy(known, ({ values }) => valueText(key, values));
    if (groups.size < 2) return [];
    const parts = [...groups].map(
      ([value, same]) => `${value} on broker ${abbreviateList(same.map(({ node }) => String(node)))}`,
    );
    return {
      what: printable(`The brokers differ in ${subjects.get(key) ?? key}: ${parts.join('; ')}.`),
      advice: `${consequence} Give them the same value, in server.properties or with kafka-configs.sh.`,
      isAdvanceNotice: true,
    };
  });
}

const subjects = new Map([
  ['log.retention.ms', 'log.retention.hours, .minutes or .ms'],
  ['listeners', 'the security protocols of their listeners'],
]);

/** A broker that is no controller needs no settings for the controllers' listener. */
function appliesTo(values: Configs, key: string): boolean {
  const listener = /^listener\.name\.([^.]+)\./.exec(key)?.[1];
  const isOfController = entriesOf(values.get('controller.listener.names')?.toLowerCase()).includes(listener ?? '');
  return !isOfController || entriesOf(values.get('process.roles')).includes('controller');
}

function valueText(key: string, values: Configs): string {
  const fallback = nodeKeys.get(key);
  const value =
    values.get(key) ??
    values.get(key.replace(/^listener\.name\.[^.]+\./, '')) ??
    (fallback && valueToString(fallback.defaultValue ?? null, fallback.type));
  if (!value) return 'none';
  if (key.endsWith('.rules')) return value;
  const separator = key === 'super.users' ? ';' : ',';
  return [...new Set(entriesOf(value, separator))].sort().join(separator);
}

function entriesOf(list: string | null | undefined, separator = ','): string[] {
  return (list ?? '')
    .split(separator)
    .map((each) => each.trim())
    .filter((each) => each !== '');
}

/** Replaces the settings that can be written in several ways with their effect. */
function comparable(configs: Configs): Configs {
  const units = [
    ['ms', unitMs.ms],
    ['minutes', unitMs.m],
    ['hours', unitMs.h],
  ] as const;
  const [unit, factor] = units.find(([name]) => configs.get(`log.retention.${name}`) != null) ?? units[2];
  const retentionMs = Number(configs.get(`log.retention.${unit}`)) * factor;
  const listed = (key: string) => entriesOf(configs.get(key)?.toUpperCase()).map((entry) => entriesOf(entry, ':'));
  const protocols = new Map(listed('listener.security.protocol.map').map(([name, protocol]) => [name, protocol]));
  const ofControllers = listed('controller.listener.names').flat();
  const ofClients = listed('listeners').filter(([name]) => !ofControllers.includes(name));
  return new Map(configs)
    .set('log.retention.ms', retentionMs < 0 ? 'unlimited' : exactDurationText(retentionMs))
    .set('listeners', ofClients.map(([name]) => protocols.get(name) ?? name).join(','));
}

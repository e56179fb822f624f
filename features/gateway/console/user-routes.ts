import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { alterCredentials, describeCredentials } from '#client/scram-credentials.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type ScramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { HttpError } from '../../common/http-error.ts';
import { Reply, type Route, withBody } from '../http/route.ts';
import { converted, filledText, object, oneOf, optional } from '../http/shapes.ts';
import { requiredText } from './query.ts';
import type { ConsoleServices } from './services.ts';

const path = '/console/api/users';

/** Validation errors never echo the value. */
const secret = converted((value) => (typeof value === 'string' ? value : ''), filledText);

const newPassword = object({ name: filledText, password: secret });
const newUser = object({
  name: filledText,
  password: secret,
  /** Without it, the user gets a credential for each, so that it does not matter which ones a listener enables. */
  mechanism: optional(oneOf(...scramMechanisms.map(({ name }) => name))),
});

/**
 * SCRAM users. Names are not path segments, because a user may be called `..`. Passwords never appear in responses,
 * errors or logs.
 */
export function userRoutes({ client }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path,
      summary: 'Users that authenticate with SCRAM',
      handle: async () => {
        const users = await describeCredentials(await client(), undefined, { controller: true });
        return users.map(({ name, credentials }) => {
          return { name, mechanisms: credentials.map(({ mechanism }) => mechanism?.name ?? 'unknown') };
        });
      },
    },
    {
      method: 'GET',
      path: `${path}/mechanisms`,
      summary: 'The SASL mechanisms that any listener enables; null without DescribeConfigs on the cluster',
      handle: async () => ({ enabled: await enabledMechanisms(await client()) }),
    },
    withBody(newUser, {
      method: 'PUT',
      path,
      summary: 'Creates a user that authenticates with SCRAM',
      handle: async (call) => {
        const user = await call.body();
        const connected = await client();
        const [known] = await describeCredentials(connected, user.name, { controller: true });
        if (known !== undefined) throw new HttpError(409, `There is already a user ${user.name}.`);
        for (const mechanism of scramMechanisms.filter(({ name }) => name === (user.mechanism ?? name)))
          await alterCredentials(connected, user.name, { set: [{ mechanism, password: user.password }] });
        return new Reply(204, null);
      },
    }),
    withBody(newPassword, {
      method: 'PUT',
      path: `${path}/password`,
      summary: 'Changes the password of a user, for all its mechanisms',
      handle: async (call) => {
        const user = await call.body();
        const connected = await client();
        for (const mechanism of await mechanismsOf(connected, user.name))
          await alterCredentials(connected, user.name, { set: [{ mechanism, password: user.password }] });
        return new Reply(204, null);
      },
    }),
    {
      method: 'DELETE',
      path,
      summary: 'Deletes a user that authenticates with SCRAM',
      query: { name: 'string' },
      handle: async (call) => {
        const name = requiredText(call, 'name');
        const connected = await client();
        for (const mechanism of await mechanismsOf(connected, name))
          await alterCredentials(connected, name, { remove: [mechanism] });
        return new Reply(204, null);
      },
    },
  ];
}

/** Throws HttpError for an unknown user. */
async function mechanismsOf(client: Client, name: string): Promise<ScramMechanism[]> {
  const [known] = await describeCredentials(client, name, { controller: true });
  if (known === undefined) throw new HttpError(404, `There is no user ${name}.`);
  return known.credentials.flatMap(({ mechanism }) => mechanism ?? []);
}

async function enabledMechanisms(client: Client): Promise<string[] | null> {
  const ofBroker = async (node: number): Promise<string[]> => {
    const [described] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    return mechanismsIn(new Map(described!.map(({ name, value }) => [name, value])));
  };
  try {
    return [...new Set((await Promise.all((await client.admin.nodes()).map(ofBroker))).flat())].sort();
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}

function mechanismsIn(configs: ReadonlyMap<string, string | null>): string[] {
  const listOf = (key: string) =>
    configs
      .get(key)
      ?.toUpperCase()
      .split(',')
      .map((each) => each.trim());
  const protocols = new Map(
    listOf('listener.security.protocol.map')?.map((entry) => entry.split(':') as [string, string]),
  );
  return (listOf('listeners') ?? [])
    .map((listener) => listener.split(':')[0]!)
    .filter((name) => (protocols.get(name) ?? name).startsWith('SASL'))
    .flatMap(
      (name) =>
        listOf(`listener.name.${name.toLowerCase()}.sasl.enabled.mechanisms`) ??
        listOf('sasl.enabled.mechanisms') ??
        [],
    );
}

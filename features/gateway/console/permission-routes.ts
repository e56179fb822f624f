import { describeAcls } from '#client/acls.ts';
import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { Route } from '../http/route.ts';
import { namedAcl } from '../shared/acl-names.ts';
import type { ConsoleServices } from './services.ts';

/** Lists the ACLs and the default for resources without any. The REST proxy's routes modify them. */
export function permissionRoutes({ client }: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/console/api/permissions',
      summary: 'All ACLs, and whether resources without any are open to everybody',
      handle: async () => {
        const connected = await client();
        const [rules, isOpen] = await Promise.all([describeAcls(connected), isOpenWithoutRule(connected)]);
        return { hasAuthorizer: rules !== null, isOpenWithoutRule: isOpen, rules: rules?.map(namedAcl) ?? [] };
      },
    },
  ];
}

const openWithoutRule = 'allow.everyone.if.no.acl.found';

/** Null if the caller may not read the config, or the broker hides it, as Apache Kafka does. */
async function isOpenWithoutRule(client: Client): Promise<boolean | null> {
  const [node] = await client.admin.nodes();
  try {
    const [configs = []] = await describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]);
    const found = configs.find(({ name }) => name === openWithoutRule);
    if (found === undefined) return false;
    return found.value === null ? null : found.value === 'true';
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}

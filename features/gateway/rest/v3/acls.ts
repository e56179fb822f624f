import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { wildcard } from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import { HttpError } from '../../../common/http-error.ts';
import { text } from '../../http/jackson-shapes.ts';
import { type Call, Reply, type Route, withBody } from '../../http/route.ts';
import { listOf, object, optional, type ValueOf } from '../../http/shapes.ts';
import { aclNames, codeOfName, namedAcl } from '../../shared/acl-names.ts';
import type { RestServices } from '../v2/topics.ts';
import { type ClusterCall, clusterHandler } from './services.ts';

const path = '/clusters/:cluster/acls';
const permission = object({
  resource_type: text,
  resource_name: text,
  pattern_type: optional(text),
  principal: text,
  host: optional(text),
  operation: text,
  permission: text,
});
type Permission = ValueOf<typeof permission>;
const fields = [
  'resource_type',
  'resource_name',
  'pattern_type',
  'principal',
  'host',
  'operation',
  'permission',
] as const;
const query = Object.fromEntries(fields.map((name) => [name, 'string'])) as Record<string, 'string'>;

export function aclRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path,
      summary: 'All ACLs, or those that match a filter',
      query,
      handle: clusterHandler(services, async (request) => {
        const { patternTypeFilter, ...filter } = filterOf(request.call);
        const response = await request.client.call(apiKey.DescribeAcls, { ...filter, patternTypeFilter });
        throwIfError(response.errorCode, 'permissions', response.errorMessage);
        const all = response.resources.flatMap(({ acls, ...resource }) =>
          acls.map((acl) => aclResourceOf(request, { ...resource, ...acl })),
        );
        return request.links.list('KafkaAclList', ['acls'], all);
      }),
    },
    withBody(permission, {
      method: 'POST',
      path,
      summary: 'Creates an ACL',
      handle: clusterHandler(services, async (request) => {
        const [created] = await create(request, [await request.call.body()]);
        return new Reply(201, null, { Location: urlOf(request, created!) });
      }),
    }),
    withBody(object({ data: optional(listOf(permission)) }), {
      method: 'POST',
      path: `${path}:batch`,
      summary: 'Creates several ACLs',
      handle: clusterHandler(services, async (request) => {
        const { data } = await request.call.body();
        if (data === undefined) throw new HttpError(422, 'Payload error. data is missing.');
        await create(request, data);
        return new Reply(204, null);
      }),
    }),
    {
      method: 'DELETE',
      path,
      summary: 'Deletes the matching ACLs',
      query,
      handle: clusterHandler(services, async (request) => {
        const given = fields.filter((name) => request.call.text(name) !== undefined);
        if (given.length === 0) throw new HttpError(400, 'specify the ACLs to delete');
        const { filterResults } = await request.client.call(
          apiKey.DeleteAcls,
          { filters: [filterOf(request.call)] },
          { controller: true },
        );
        const deleted = filterResults.flatMap(({ errorCode: code, errorMessage: text, matchingAcls }) => {
          throwIfError(code, 'permissions', text);
          return matchingAcls.map((acl) => aclResourceOf(request, acl));
        });
        return { data: deleted };
      }),
    },
  ];
}

function filterOf(call: Call) {
  const code = (kind: keyof typeof aclNames): number => {
    const name = call.text(kind) ?? 'ANY';
    if (!aclNames[kind].has(name.toUpperCase())) throw new HttpError(404, `There is no ${kind} ${name}.`);
    return codeOfName(kind, name);
  };
  return {
    resourceTypeFilter: code('resource_type'),
    resourceNameFilter: call.text('resource_name') ?? null,
    patternTypeFilter: code('pattern_type'),
    principalFilter: call.text('principal') ?? null,
    hostFilter: call.text('host') ?? null,
    operation: code('operation'),
    permissionType: code('permission'),
  };
}

async function create({ client }: ClusterCall, given: readonly Permission[]): Promise<AclContent[]> {
  const rules = given.map(({ resource_name: resourceName, principal, host = wildcard, ...codes }) => ({
    resourceType: codeOfName('resource_type', codes.resource_type),
    resourceName,
    patternType: codeOfName('pattern_type', codes.pattern_type ?? 'LITERAL'),
    principal,
    host,
    operation: codeOfName('operation', codes.operation),
    permissionType: codeOfName('permission', codes.permission),
  }));
  const creations = rules.map(({ patternType, ...rule }) => ({ ...rule, resourcePatternType: patternType }));
  const { results } = await client.call(apiKey.CreateAcls, { creations }, { controller: true });
  for (const { errorCode: code, errorMessage: text } of results) throwIfError(code, 'permission', text);
  return rules;
}

/** An ACL has no id, so its URL is the search that matches only it. */
function urlOf({ links }: ClusterCall, rule: AclContent): string {
  return `${links.of('acls')}?${new URLSearchParams(namedAcl(rule))}`;
}

function aclResourceOf(request: ClusterCall, rule: AclContent): object {
  const resource = request.links.resource('KafkaAcl', ['acls'], namedAcl(rule));
  return { ...resource, metadata: { ...resource.metadata, self: urlOf(request, rule) } };
}

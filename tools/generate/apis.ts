/** Generates docs/reference/apis.md from the API tables. --check only reports whether the page is stale. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Api, missingAuthorization } from '#engine/broker/api.ts';
import { brokerApis, telemetryApis } from '#engine/broker/handlers/table.ts';
import { privateApis } from '#engine/broker/private-apis/table.ts';
import { decidedApis } from '#engine/controller/api-calls.ts';
import { controllerApis } from '#engine/controller-access/listener/controller-table.ts';
import { apiRow, privateApiTable } from '#engine/protocol/api-table.ts';
import { unchecked } from '#engine/security/checks/authorization.ts';
import { repositoryRoot } from '../source-files.ts';
import { readSchema } from './output.ts';

export const apisPage = join(repositoryRoot, 'docs/reference/apis.md');

const introduction = [
  '<!-- Written by tools/generate/apis.ts from the tables of APIs. Do not edit. -->',
  '# APIs, versions and permissions',
  '',
  'These are the APIs of the Kafka protocol that a node serves, with the version ranges that it advertises in ApiVersions.',
  '',
  'The column *needs* lists the ACLs that a client must have: an operation on each resource that the request names.',
  'Without `authorizer.class.name`, every client may send every request.',
  '',
];

type Row = Pick<Api<never>, 'key' | 'authorize'>;

/** A sentence for each API whose requests would be served without a required permission check. */
export function apisWithoutCheck(): string[] {
  const served = new Set(controllerApis.map(({ key }) => key));
  const found: string[] = [];
  const complain = (key: number, lack: string): number => found.push(`${apiRow(key)?.name ?? key} ${lack}`);
  for (const api of [...brokerApis, ...controllerApis]) {
    const lack = missingAuthorization(api);
    if (lack !== null) complain(api.key, lack);
    else if (api.authorize === 'atController' && !served.has(api.key)) {
      complain(api.key, 'is left to the controller, which does not have it: add it to engine/controller/api-calls.ts');
    }
  }
  for (const { name, authorize } of privateApis) {
    if (authorize.needs.length === 0) found.push(`${name} needs no permission`);
  }
  for (const { key, authorize } of decidedApis) {
    if (authorize.needs.length > 0 && authorize.check === unchecked) {
      complain(key, 'needs a permission that the controller does not check: use `checkedBy(…)` in its row');
    }
  }
  return found;
}

export function renderApisPage(): string {
  const atController = new Map(controllerApis.map(({ key, authorize }) => [key, authorize]));
  const brokerRows = brokerApis.map((api) => {
    const { key, authorize } = api;
    return { ...api, authorize: authorize === 'atController' ? (atController.get(key) ?? authorize) : authorize };
  });
  return [
    ...introduction,
    ...section("Brokers' listeners", brokerRows, 'minVersion', 'maxVersion'),
    ...section("Brokers' listeners, with `millrace.metrics.clients.enable`", telemetryApis, 'minVersion', 'maxVersion'),
    ...section("Controllers' listeners", controllerApis, 'stableMinVersion', 'stableMaxVersion'),
    ...privateApisSection(),
    ...extensionsSection([...brokerRows, ...controllerApis]),
  ].join('\n');
}

function section(
  title: string,
  table: readonly Row[],
  lowest: 'minVersion' | 'stableMinVersion',
  highest: 'maxVersion' | 'stableMaxVersion',
): string[] {
  const rows = table
    .toSorted((a, b) => a.key - b.key)
    .map(({ key, authorize }) => {
      const api = apiRow(key)!;
      const [from, to] = [api[lowest], api[highest]];
      return `| ${key} | ${api.name} | ${from === to ? from : `${from} to ${to}`} | ${permissionsText(authorize)} |`;
    });
  return [`## ${title}`, '', '| key | API | versions | needs |', '| ---: | --- | --- | --- |', ...rows, ''];
}

function privateApisSection(): string[] {
  const rows = privateApis.map(({ name, carrierKey, authorize, about }) => {
    const own = privateApiTable.find((row) => row.name === name);
    const key = own === undefined ? '' : `${own.key}, version ${own.maxVersion}`;
    return `| ${name} | ${key} | ${apiRow(carrierKey)!.name} | ${permissionsText(authorize)} | ${about} |`;
  });
  return [
    "## Millrace's private APIs",
    '',
    "These requests are tagged fields of one of Kafka's APIs, the carrier. Those that change data are served only under their own",
    "keys, which ApiVersions lists only on request. A private API requires its own permissions instead of the carrier's,",
    'and request metrics count it under its own name.',
    '',
    '| API | key | carrier | needs | purpose |',
    '| --- | --- | --- | --- | --- |',
    ...rows,
    '',
  ];
}

function extensionsSection(table: readonly Row[]): string[] {
  const rows = readSchema()
    .messages.filter(({ kind }) => kind === 'request' || kind === 'response')
    .flatMap(({ name, key, kind, extensions }) =>
      extensions.map(({ field, tag, privateApi, about }) => {
        const row =
          privateApi === null
            ? table.find((each) => each.key === key)
            : privateApis.find((each) => each.name === privateApi && each.carrierKey === key);
        if (row === undefined) throw new Error(`${name}: no table has the API of the extension ${field.name}`);
        const needs = kind === 'request' ? permissionsText(row.authorize) : '';
        const api = privateApi ?? apiRow(key!)!.name;
        return `| ${name} | \`${field.name}\` | 0x${tag.toString(16)} | ${api} | ${needs} | ${about} |`;
      }),
    );
  return [
    "## Millrace's tagged fields",
    '',
    'These extensions either carry a private API or add information to one of the requests above. Apache Kafka and its',
    'clients skip them, as they do any unknown tagged field (KIP-482). Their layouts are in `engine/protocol/schemas`.',
    '',
    '| message | field | tag | API | needs | content |',
    '| --- | --- | --- | --- | --- | --- |',
    ...rows,
    '',
  ];
}

function permissionsText(authorize: Row['authorize']): string {
  if (authorize === 'atController') return 'checked by the controller';
  if (authorize.needs.length === 0) return 'nothing';
  return authorize.needs
    .map(({ operation, resource, when }) => `${operation} on ${resource}${when === undefined ? '' : ` (${when})`}`)
    .join('; ');
}

if (import.meta.main) {
  const problems = apisWithoutCheck();
  if (problems.length > 0) {
    console.error(problems.join('\n'));
    process.exitCode = 1;
  } else if (!process.argv.includes('--check')) writeFileSync(apisPage, renderApisPage());
  else if (readFileSync(apisPage, 'utf8') !== renderApisPage()) {
    console.error('docs/reference/apis.md is not what the tables say: run `node tools/generate/apis.ts`');
    process.exitCode = 1;
  }
}

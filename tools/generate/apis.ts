/** docs/reference/apis.md from the tables of APIs. Run it to write the page; with --check it only tells whether that is needed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Api, lackOfCheck } from '../../engine/broker/api.ts';
import { brokerApis, telemetryApis } from '../../engine/broker/handlers/table.ts';
import { decidedApis } from '../../engine/controller/api-calls.ts';
import { controllerApis } from '../../engine/controller-access/listener/controller-table.ts';
import { apiRow } from '../../engine/protocol/api-table.ts';
import { unchecked } from '../../engine/security/checks/authorisation.ts';
import { repositoryRoot } from '../source-files.ts';

export const apisPage = join(repositoryRoot, 'docs/reference/apis.md');

const introduction = [
  '<!-- Written by tools/generate/apis.ts from the tables of APIs. Do not edit. -->',
  '# APIs, versions and permissions',
  '',
  'These are the requests of the Kafka protocol that a node answers, in the version ranges that it names in ApiVersions.',
  '',
  "*Needs* lists what Apache Kafka's access control lists must allow a client: an operation on each resource that the",
  'request names. Without `authorizer.class.name` every client may send every request.',
  '',
];

type Row = Pick<Api<never>, 'key' | 'authorise'>;

/** A sentence for each API whose requests would be answered without the check of a permission that they need. */
export function apisWithoutCheck(): string[] {
  const served = new Set(controllerApis.map(({ key }) => key));
  const found: string[] = [];
  const complain = (key: number, lack: string): number => found.push(`${apiRow(key)?.name ?? key} ${lack}`);
  for (const api of [...brokerApis, ...controllerApis]) {
    const lack = lackOfCheck(api);
    if (lack !== null) complain(api.key, lack);
    else if (api.authorise === 'atController' && !served.has(api.key)) {
      complain(api.key, 'is left to the controller, which does not have it: add it to engine/controller/api-calls.ts');
    }
  }
  for (const { key, authorise } of decidedApis) {
    if (authorise.needs.length > 0 && authorise.check === unchecked) {
      complain(key, 'needs a permission that the controller does not check: use `checkedBy(…)` in its row');
    }
  }
  return found;
}

export function renderApisPage(): string {
  const atController = new Map(controllerApis.map(({ key, authorise }) => [key, authorise]));
  const brokerRows = brokerApis.map((api) => {
    const { key, authorise } = api;
    return { ...api, authorise: authorise === 'atController' ? (atController.get(key) ?? authorise) : authorise };
  });
  return [
    ...introduction,
    ...section("Brokers' listeners", brokerRows, 'minVersion', 'maxVersion'),
    ...section("Brokers' listeners, with `millrace.metrics.clients.enable`", telemetryApis, 'minVersion', 'maxVersion'),
    ...section("Controllers' listeners", controllerApis, 'stableMinVersion', 'stableMaxVersion'),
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
    .map(({ key, authorise }) => {
      const api = apiRow(key)!;
      const [from, to] = [api[lowest], api[highest]];
      return `| ${key} | ${api.name} | ${from === to ? from : `${from} to ${to}`} | ${needsOf(authorise)} |`;
    });
  return [`## ${title}`, '', '| key | API | versions | needs |', '| ---: | --- | --- | --- |', ...rows, ''];
}

function needsOf(authorise: Row['authorise']): string {
  if (authorise === 'atController') return 'checked by the controller';
  if (authorise.needs.length === 0) return 'nothing';
  return authorise.needs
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

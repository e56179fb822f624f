import { stringify } from 'yaml';
import { CommandError } from '../common/command-error.ts';
import type { Kind } from './desired-state.ts';
import { exportAcls, planAcls } from './kinds/acls.ts';
import { exportBrokers, exportGroups, planBrokers, planGroups } from './kinds/configs.ts';
import { exportMirrors, planMirrors } from './kinds/mirrors.ts';
import { exportQuotas, planQuotas } from './kinds/quotas.ts';
import { exportSchemas, planSchemas } from './kinds/schemas.ts';
import { exportTopics, planTopics } from './kinds/topics.ts';
import { exportUsers, planUsers } from './kinds/users.ts';
import type { ExportSources, PlanContext, Step } from './steps.ts';

interface KindHandler {
  plan(planning: PlanContext): Promise<Step[]>;
  /** Exports a section of the file, or undefined if the cluster has no resources of this kind. */
  export(sources: ExportSources): Promise<object | undefined>;
}

/** In execution order. ACLs come last, because they may revoke permissions that other steps need. */
const kinds: Readonly<Record<Kind, KindHandler>> = {
  brokers: { plan: planBrokers, export: exportBrokers },
  topics: { plan: planTopics, export: exportTopics },
  mirrors: { plan: planMirrors, export: exportMirrors },
  groups: { plan: planGroups, export: exportGroups },
  schemas: { plan: planSchemas, export: exportSchemas },
  quotas: { plan: planQuotas, export: exportQuotas },
  users: { plan: planUsers, export: exportUsers },
  acls: { plan: planAcls, export: exportAcls },
};

export interface Plan {
  /** Steps that add or change something. */
  readonly steps: readonly Step[];
  /** Steps that remove undeclared resources. */
  readonly removals: readonly Step[];
}

export async function makePlan(planning: PlanContext): Promise<Plan> {
  let all: Step[] = [];
  for (const [kind, { plan }] of Object.entries(kinds)) {
    if (planning.declared.kinds.has(kind as Kind)) all = all.concat(await plan(planning));
  }
  const removes = ({ changes }: Step): boolean => changes[0]!.action === 'remove';
  return { steps: all.filter((step) => !removes(step)), removals: all.filter(removes) };
}

/** Parses comma-separated lists of sections. Throws CommandError. */
export function parseKinds(lists: readonly string[]): Set<Kind> {
  const names = lists.flatMap((list) => list.split(',')).map((name) => name.trim());
  const unknown = names.find((name) => !Object.hasOwn(kinds, name));
  if (unknown === undefined) return new Set(names as Kind[]);
  throw new CommandError(
    `There is no section ${JSON.stringify(unknown)}. Choose from ${Object.keys(kinds).join(', ')}.`,
  );
}

/** Exports the cluster state as a file. The output is deterministic. */
export async function exportText(sources: ExportSources, isJson: boolean, only?: ReadonlySet<Kind>): Promise<string> {
  if (only?.has('schemas') && sources.registry === undefined) throw new CommandError('Schemas need --registry.');
  const file: Record<string, object | undefined> = {};
  for (const [kind, calls] of Object.entries(kinds)) {
    if (only !== undefined && !only.has(kind as Kind)) continue;
    file[kind] = await calls.export(sources);
  }
  if (only?.has('acls') && file.acls === undefined) sources.note('the cluster has no authorizer, and so no ACLs');
  if (!isJson) return stringify(file, { lineWidth: 0, aliasDuplicateObjects: false });
  return `${JSON.stringify(file, (_key, value) => (value instanceof Map ? Object.fromEntries(value) : value), 2)}\n`;
}

/** Finds the edits of the present nodes' `server.properties`, so that an added node behaves like them. */
import { existsSync } from 'node:fs';
import { hostAndPort } from '#engine/base/host-address.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { abbreviateList } from '#features/common/text/names-text.ts';
import type { PropertyEdits } from '#features/common/text/properties-text.ts';
import { nodePath } from './folder-edits.ts';
import { type ClusterPlan, isController, type PlannedNode } from './plan.ts';
import { serverProperties } from './server-properties.ts';

/** These follow from a node's identity and roles. */
const ownKeys =
  /^(?:(?:node|broker)\.id|process\.roles|broker\.rack|controller\.quorum\.(?:voters|bootstrap\.servers|auto\.join\.enable))$/;
const listenerKeys = ['listeners', 'advertised.listeners'];
/** These stand for a node's own names, so that values which differ only in them are equal. */
const placeholders = { host: '\0host\0', external: '\0external\0' } as const;

interface NodeFile {
  readonly node: PlannedNode;
  readonly written: ReadonlyMap<string, string>;
  readonly generated: ReadonlyMap<string, string>;
}

/** Null stands for a removed property. */
type Value = string | null;

export interface SharedEdits {
  editsFor(node: PlannedNode): PropertyEdits;
  /** They name keys but no values, which may be secret. */
  readonly notes: readonly string[];
}

/** An edit is shared if most files have it. Throws CommandError. */
export function sharedEdits(directory: string, plan: ClusterPlan): SharedEdits {
  const generatedFor = (node: PlannedNode) => parseProperties(serverProperties(plan, node));
  const pathOf = (node: PlannedNode): string => nodePath(directory, node, 'properties');
  const { present = [], absent = [] } = Object.groupBy(plan.nodes, (node) =>
    existsSync(pathOf(node)) ? 'present' : 'absent',
  );
  const files = present.map((node) => ({
    node,
    written: readPropertiesAsWritten(pathOf(node)),
    generated: generatedFor(node),
  }));
  const { shared, differing } = compare(files);
  const cases: [names: string[], text: string][] = [
    [[...shared.keys()], "these edits of the other nodes' files are copied"],
    [differing, "the other nodes' files differ in these properties, so check them in the new file"],
    [absent.length > 0 ? [abbreviateList(absent.map(pathOf))] : [], 'any edits of these missing files are not copied'],
  ];
  const valueFor = (node: PlannedNode, key: string, value: Value): Value => {
    if (value === null) return null;
    const own = ownNames(node).reduce((text, [name, placeholder]) => text.replaceAll(placeholder, name), value);
    if (!listenerKeys.includes(key) || !isController(node)) return own;
    const entryIn = (list: Value | undefined) => list?.split(',').find(isOfController)?.trim() ?? null;
    const ofControllers = files.filter((file) => isController(file.node));
    const entry = majorityOf(ofControllers.map((file) => withPlaceholders(entryIn(file.written.get(key)), file.node)));
    return `${own},${valueFor(node, '', entry ?? entryIn(generatedFor(node).get(key)))}`;
  };
  return {
    editsFor: (node) => Object.fromEntries([...shared].map(([key, value]) => [key, valueFor(node, key, value)])),
    notes: cases.filter(([names]) => names.length > 0).map(([names, text]) => `${text}: ${names.join(', ')}.`),
  };
}

function compare(files: readonly NodeFile[]): { shared: Map<string, Value>; differing: string[] } {
  const shared = new Map<string, Value>();
  const differing: string[] = [];
  let areListenersShared = true;
  for (const key of new Set(files.flatMap(({ written, generated }) => [...written.keys(), ...generated.keys()]))) {
    const edited = files.filter(({ written, generated }) => written.get(key) !== generated.get(key));
    if (ownKeys.test(key) || edited.length === 0) continue;
    const values = comparableValues(key, files);
    const value = majorityOf(values);
    if (values.some((each) => each !== value)) differing.push(key);
    if (value === undefined) areListenersShared &&= !listenerKeys.includes(key);
    else if (edited.length > files.length / 2) shared.set(key, value);
  }
  // A node cannot advertise a listener that it lacks.
  if (!areListenersShared) for (const key of listenerKeys) shared.delete(key);
  return { shared, differing };
}

function comparableValues(key: string, files: readonly NodeFile[]): Value[] {
  const values = files.map(({ written }) => {
    const value = written.get(key)?.trimEnd() ?? null;
    if (value === null || !listenerKeys.includes(key)) return value;
    return value
      .split(',')
      .filter((entry) => !isOfController(entry))
      .join(',');
  });
  // An address that all files name, such as a collector's, is not a node's own, even if it is on a node's host.
  if (new Set(values).size === 1 && !/listeners?$/.test(key)) return values;
  return values.map((value, at) => withPlaceholders(value, files[at].node));
}

function isOfController(entry: string): boolean {
  return /^\s*CONTROLLER:/i.test(entry);
}

function ownNames({ host, external }: PlannedNode): [name: string, placeholder: string][] {
  const inAddresses = hostAndPort(host, 0).slice(0, -':0'.length);
  const own: [string, string] = [inAddresses, placeholders.host];
  return external === null ? [own] : [[hostAndPort(external.host, external.port), placeholders.external], own];
}

function withPlaceholders(value: Value, node: PlannedNode): Value {
  const whole = (name: string) => new RegExp(`(?<![\\w.-])${name.replace(/[.[\]]/g, '\\$&')}(?![\\w-])`, 'g');
  return value && ownNames(node).reduce((text, [name, placeholder]) => text.replace(whole(name), placeholder), value);
}

function majorityOf(values: readonly Value[]): Value | undefined {
  return [...Map.groupBy(values, (value) => value)].find(([, same]) => same.length > values.length / 2)?.[0];
}

import * as v from 'valibot';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { countText } from '../../../common/text/count-text.ts';
import { RegistryClient } from '../../sync/registry-client.ts';
import { type CheckFinding, type DryRun, finding } from './findings.ts';

export async function* checkSchemas({ source, options, properties, topics }: DryRun): AsyncIterable<CheckFinding> {
  if (options.schemaRegistryUrl !== null) return yield await checkRegistry(options.schemaRegistryUrl, properties);
  if (topics.some(({ name }) => name === schemasTopic)) {
    yield finding('ok', `${schemasTopic} is mirrored, so no schema can be registered here before the cutover.`);
  } else if ((await source.client.admin.topics()).includes(schemasTopic)) {
    yield finding('warning', `The source has the topic ${schemasTopic}, and without --schemas no schema is copied.`);
  }
}

async function checkRegistry(url: string, properties: DryRun['properties']): Promise<CheckFinding> {
  using registry = await RegistryClient.open(url, properties, new AbortController().signal);
  try {
    const subjects = await registry.get('/subjects', v.array(v.string()));
    if (subjects === null) return finding('blocker', `${url} is not a schema registry.`);
    return finding('ok', `The registry has ${countText(subjects.length, 'subject')}`, subjects);
  } catch (error) {
    return finding('blocker', (error as Error).message);
  }
}

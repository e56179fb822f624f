// Tests objects written by Aiven's plugin 1.1.1 (aiven/write-objects.ts). The key pair next to them is only for tests.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { aivenDirectoryKeys, aivenVariants } from '../support/samples/aiven-keys.ts';
import { assertStored, bytesOf, sampleSegment } from '../support/samples/tiered-segments.ts';
import { keysIn } from '../support/worlds/store-contract.ts';

type Golden = Record<string, { customMetadata: string | null; objects: Record<string, string> }>;
const golden: Golden = JSON.parse(readFileSync(join(import.meta.dirname, 'aiven/objects.json'), 'utf8'));

/** Removes the fields that are random or depend on the zstd version. */
const withoutVolatileFields = (manifest: Buffer) =>
  String(manifest).replace(/("(?:dataKey|aad|transformedChunks)":)"[^"]+"/g, '$1');

for (const [name, keys] of Object.entries(aivenVariants)) {
  test(`${name}: the plugin's objects are read, and ours have the same names and manifest`, async (t) => {
    const open = () => openSegmentStore(new Map(Object.entries({ ...aivenDirectoryKeys(tempDirFor(t)), ...keys })));
    const { customMetadata, objects } = golden[name];
    const { segment, content } = sampleSegment('golden', 3500);
    const theirs = await open();
    for (const [key, base64] of Object.entries(objects)) await theirs.objects.put(key, Buffer.from(base64, 'base64'));
    const custom = customMetadata === null ? null : Buffer.from(customMetadata, 'base64');
    await assertStored(theirs, { segment: { ...segment, customMetadata: custom }, content });

    const ours = await open();
    const ourCustom = await ours.copy(segment, content);
    assert.deepEqual(await keysIn(ours.objects), Object.keys(objects));
    if (name !== 'both') assert.deepEqual(ourCustom && Buffer.from(ourCustom), custom);
    for (const [key, base64] of Object.entries(objects)) {
      const [bytes, expected] = [await bytesOf(ours.objects.get(key, null)), Buffer.from(base64, 'base64')];
      if (key.endsWith('manifest')) assert.equal(withoutVolatileFields(bytes), withoutVolatileFields(expected));
      else if (name === 'plain') assert.deepEqual(bytes, expected);
    }
  });
}

// Writes objects.json with Aiven's own plugin:  node test/golden/aiven/write-objects.ts CLASSPATH
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openAddress } from '#engine/buckets/open-address.ts';
import { JavaCalls } from '../../support/apache/storage-manager.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { aivenDirectoryKeys, aivenVariants } from '../../support/samples/aiven-keys.ts';
import { sampleSegment } from '../../support/samples/tiered-segments.ts';
import { keysIn } from '../../support/worlds/store-contract.ts';

const java = new JavaCalls();
const copies = Object.entries(aivenVariants).map(([name, keys]) => {
  const root = makeTempDir();
  return {
    name,
    root,
    read: java.add('copy', { ...aivenDirectoryKeys(root), ...keys }, sampleSegment('golden', 3500)),
  };
});
await java.run(process.argv[2]);
const all: Record<string, unknown> = {};
for (const { name, root, read } of copies) {
  const objects = (await keysIn(await openAddress(root))).map((key) => [key, readFileSync(join(root, key), 'base64')]);
  all[name] = {
    customMetadata: read('customMetadata')?.toString('base64') ?? null,
    objects: Object.fromEntries(objects),
  };
}
writeFileSync(join(import.meta.dirname, 'objects.json'), `${JSON.stringify(all, null, 2)}\n`);

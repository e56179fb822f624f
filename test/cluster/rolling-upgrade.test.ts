/** A rolling upgrade from the latest release, which runs from its sources in this repository's history. */
import { test } from 'node:test';
import { upgradeUnderLoad } from './upgrade-under-load.ts';

test('an upgrade from bef9a4cc and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, 'bef9a4cc', '0.8.0'));

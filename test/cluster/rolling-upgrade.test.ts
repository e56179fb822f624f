/** A rolling upgrade from the latest release, which runs from its sources in this repository's history. */
import { test } from 'node:test';
import { upgradeUnderLoad } from './upgrade-under-load.ts';

test('an upgrade from 1c8325e0 and a downgrade under load lose, duplicate and reorder nothing', (t) =>
  upgradeUnderLoad(t, '1c8325e0', '0.7.0'));

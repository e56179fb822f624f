/** Runs a node like bin/main.ts, but with disks that fail and stall on demand (see faulty-disk-shard.ts). */
import { main } from '#engine/coordinator/main.ts';
import { readSettings, sizeThreadPool } from '#engine/coordinator/settings.ts';
import { StopSignals } from '#engine/coordinator/stop-signals.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { controlCodec } from '#workers/control-codec.ts';

const settings = readSettings(process.argv.slice(2));
sizeThreadPool(settings.config);
await main({
  settings,
  signals: new StopSignals(),
  threads: undefined,
  metricsEntry: new URL('../../../workers/metrics.ts', import.meta.url),
  shardEntry: new URL('./faulty-disk-shard.ts', import.meta.url),
  checksum,
  compression,
  loadCodec: async () => controlCodec(),
  isPortable: false,
  missingNatives: [],
});

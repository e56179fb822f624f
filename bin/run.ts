import { type MainOptions, main } from '#engine/coordinator/main.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { missingNatives } from '#native/load-native.ts';
import { isPortable } from '#native/portable.ts';

/** Runs the broker with its native bindings. This module is loaded while the shard threads boot. */
export function run(
  begun: Pick<
    MainOptions,
    'settings' | 'signals' | 'threads' | 'shardEntry' | 'metricsEntry' | 'gatewayEntry' | 'remoteEntry' | 'mirrorEntry'
  >,
): Promise<void> {
  return main({
    ...begun,
    checksum,
    compression,
    missingNatives: missingNatives(),
    isPortable,
    loadCodec: async () => (await import('#workers/control-codec.ts')).controlCodec(),
  });
}

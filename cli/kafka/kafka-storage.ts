/** `bin/kafka-storage.sh`, with the commands, flags, texts and exit statuses of Apache Kafka's tool. */
import { SystemRandom } from '#engine/io/random.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { outputTo } from '#features/common/print-line.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { featureDependencies, parseFeatureLevel, versionMapping } from '#features/common/storage/feature-levels.ts';
import { format } from '#features/common/storage/format.ts';
import { planFormat } from '#features/common/storage/format-plan.ts';
import type { Command } from '../kit/command.ts';
import { parseStorageArguments } from '../kit/storage-arguments.ts';
import { storageInfo } from './storage/info.ts';

export const run: Command = async (parameters, streams) => {
  const { say, warn } = outputTo(streams);
  const args = parseStorageArguments(parameters);
  switch (args.command) {
    case 'random-uuid':
      say(randomUuid(new SystemRandom()));
      return 0;
    case 'version-mapping':
      versionMapping(args.release).forEach(say);
      return 0;
    case 'feature-dependencies':
      for (const feature of args.features) featureDependencies(parseFeatureLevel(feature)).forEach(say);
      return 0;
    case 'info': {
      const { lines, notes, hasProblems } = await storageInfo(readBrokerConfig(args.config));
      lines.forEach(say);
      notes.forEach(warn);
      return hasProblems ? 1 : 0;
    }
    case 'format': {
      const config = readBrokerConfig(args.config);
      await format(config, planFormat(config, args), args.ignoreFormatted, say);
      return 0;
    }
  }
};

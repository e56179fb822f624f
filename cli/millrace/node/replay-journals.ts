/** `millrace node replay-journals`. */
import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Logger } from '#engine/base/logger.ts';
import { replayOffline } from '#engine/coordinator/offline-replay.ts';
import { DirectoryLockError } from '#engine/io/directory-lock.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { metaPropertiesOf, openDirectory } from '#features/common/storage/log-directories.ts';
import { checksum } from '#native/checksum.ts';

const lossAdvice =
  'Its logs may lack acknowledged records, which Apache Kafka would not notice. Start Millrace on it first, and wait until `millrace status --check` passes.';

/** Throws CommandError. */
export async function replayJournals(directories: readonly string[], say: (line: string) => void): Promise<void> {
  const paths = [...new Set(directories.map((each) => resolve(each)))];
  for (const path of paths) await checkDirectory(path);
  const config = parseBrokerConfig(new Map([...builtInProperties(), ['log.dirs', paths.join()]]));
  const replayed = await replayOffline({ config, logger: problemLogger(say), checksum }).catch((error: unknown) => {
    if (!(error instanceof DirectoryLockError)) throw error;
    throw new CommandError(`The ${error.message}. Nothing was changed.`);
  });
  const problems: string[] = [];
  for (const { path, isOnline, lossCount } of replayed) {
    const isReplayed = isOnline && (await metaPropertiesOf(openDirectory(path)))?.journals === undefined;
    if (!isReplayed) problems.push(`The journals of ${path} could not be replayed. Correct the cause, and try again.`);
    else if (lossCount > 0) problems.push(`A journal of ${path} was missing or damaged. ${lossAdvice}`);
    else say(`${path} has no journal now, and Apache Kafka accepts it.`);
  }
  if (problems.length > 0) throw new CommandError(problems.join('\n'));
}

async function checkDirectory(path: string): Promise<void> {
  if (path.includes(',')) throw new CommandError(`${path} has a comma. Separate the directories with spaces.`);
  if ((await metaPropertiesOf(openDirectory(path))) === null)
    throw new CommandError(`${path} is not a log directory, because it has no ${metaPropertiesFileName}.`);
  // The broker could not write to the segments that root would create.
  const { uid } = statSync(join(path, metaPropertiesFileName));
  if (process.getuid?.() === 0 && uid !== 0)
    throw new CommandError(`${path} belongs to the user with the ID ${uid}. Run the command as that user.`);
}

function problemLogger(say: (line: string) => void): Logger {
  const print = (fields: object, message: string): void => {
    const details = Object.entries(fields).map(([name, value]) => `${name}: ${value}`);
    say(`warning: ${message} (${details.join(', ')})`);
  };
  return { debug: () => {}, info: () => {}, warn: print, error: print };
}

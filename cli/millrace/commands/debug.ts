import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { CommandError, SettingsError } from '#features/common/command-error.ts';
import { type Context, cellText, collect } from '../context.ts';
import { Bundle } from '../debug-bundle/bundle.ts';
import { addCluster, addPages } from '../debug-bundle/cluster-parts.ts';
import { addNodeFiles, logTail, machineInfo } from '../debug-bundle/local-parts.ts';

interface BundleOptions {
  readonly out?: string;
  readonly config?: readonly string[];
  readonly log?: readonly string[];
  readonly metrics?: readonly string[];
}

export function addDebug(program: Command, context: Context): void {
  program
    .command('debug')
    .description('troubleshooting tools')
    .command('bundle')
    .description('archive the state of the cluster for a bug report, without records or secrets')
    .option('--out <file>', 'a new .tar.gz file, or - for standard output (default: millrace-debug-TIME.tar.gz)')
    .option('--config <file>', "include a local node's properties and a list of its files", collect)
    .option('--log <file>', "include the end of a local node's log file", collect)
    .option('--metrics <url>', 'the metrics listener of a node that is not a running broker', collect)
    .action(async (options: BundleOptions, command: Command) => {
      const { out = `millrace-debug-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.tar.gz` } = options;
      if (out === '-') {
        const bundle = await gather(options, command, context);
        context.streams.stdout.write(bundle.toArchive(Date.now()));
        return reportMissing(bundle, context);
      }
      const file = create(out);
      try {
        const bundle = await gather(options, command, context);
        writeFileSync(file, bundle.toArchive(Date.now()));
        reportMissing(bundle, context);
        context.say(
          `wrote ${out} with ${bundle.fileCount} parts. It contains the names of hosts, users, topics and groups.`,
        );
        if (options.log === undefined) context.say('It contains no server log: --log FILE adds one.');
      } catch (error) {
        rmSync(out);
        throw error;
      } finally {
        closeSync(file);
      }
    });
}

function reportMissing(bundle: Bundle, context: Context): void {
  for (const line of bundle.missingLines()) context.streams.stderr.write(`left out ${cellText(line)}\n`);
}

/** The file is created first, so that a bad path fails before the cluster is queried. */
function create(path: string): number {
  try {
    return openSync(path, 'wx', 0o600);
  } catch (error) {
    throw new CommandError(
      `Cannot create ${path}: ${(error as Error).message}. \`--out -\` writes to standard output.`,
    );
  }
}

async function gather(options: BundleOptions, command: Command, context: Context): Promise<Bundle> {
  const { config = [], log = [], metrics = [] } = options;
  const bundle = new Bundle();
  await bundle.add('machine.json', machineInfo);
  for (const [at, file] of config.entries()) await addNodeFiles(bundle, `config-${at + 1}`, file);
  for (const [at, file] of log.entries()) await bundle.add(`log-${at + 1}.txt`, () => logTail(file));
  await Promise.all(metrics.map((url, at) => addPages(bundle, `metrics-${at + 1}`, () => url)));
  try {
    await context.withClient(command, (client) => addCluster(bundle, client));
  } catch (error) {
    if (!(error instanceof CommandError) || error instanceof SettingsError) throw error;
    bundle.missing.set('the cluster', error.message.split('\n')[0]!);
  }
  return bundle;
}

/** `npm run bench -- against`: runs `millrace bench` on Millrace and on Apache Kafka, with the same configuration. */
import { mkdtempSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '#cli/kit/run-command.ts';
import { run } from '#cli/millrace/main.ts';
import { type Options, readCount, readOptions, takeOptions, usualWarmSeconds } from './options.ts';
import { writeApacheHome } from './peer/apache.ts';
import { logRoot } from './peer/node-properties.ts';
import { withLogRoot } from './steps.ts';

const usage = `usage: npm run bench -- against [options] -- WORDS [-- WORDS …]   each WORDS is a call of \`millrace bench\`
  --nodes N           brokers of each program (the default of the call)
  --warm S            the minimum warm-up of Apache Kafka in each call (${usualWarmSeconds})
  --disk DIR --log-root DIR --property k=v --ballast-gb N --no-ours --no-peer   as in the suite
`;

export async function againstCommand(args: readonly string[]): Promise<void> {
  const calls: string[][] = [[]];
  for (const word of args) {
    if (word === '--') calls.push([]);
    else calls.at(-1)!.push(word);
  }
  const { values, rest } = takeOptions(calls.shift()!, ['nodes']);
  const asked = readOptions(['--warm', String(usualWarmSeconds), ...rest], hostname());
  if (asked === null) return void process.stdout.write(usage);
  await withLogRoot(asked, async (options) => {
    process.exitCode = await benchBoth(
      calls.length > 0 ? calls : [[]],
      values.nodes === undefined ? undefined : readCount('--nodes', values.nodes),
      options,
    );
  });
}

/** Returns the exit status of the first call that fails. */
export async function benchBoth(
  calls: readonly (readonly string[])[],
  nodes: number | undefined,
  options: Options & { readonly javaMemory?: readonly string[] },
): Promise<number> {
  const { ours, peer } = options;
  const home = mkdtempSync(join(tmpdir(), 'millrace-bench-kafka-'));
  const shared = [
    ...(nodes === undefined ? [] : [`--nodes=${nodes}`]),
    `--dir=${logRoot(options.logRoot)}`,
    ...Object.entries(options.properties).map(([key, value]) => `--override=${key}=${value}`),
    ...(peer ? [ours ? '--against-home' : '--home', home] : []),
    `--names=${ours ? 'Millrace,' : ''}Apache Kafka`,
  ];
  const warmUp = peer ? [ours ? '--against-warm-up' : '--warm-up', String(options.warmSeconds)] : [];
  delete process.env.MILLRACE_SERVER;
  try {
    if (peer) writeApacheHome(home, options.javaMemory);
    for (const words of calls) {
      const status = await runCommand(
        run,
        ['bench', ...words, ...shared, ...(words[0] === 'partitions' ? [] : warmUp)],
        process,
      );
      if (status !== 0) return status;
    }
    return 0;
  } finally {
    rmSync(home, { recursive: true });
  }
}

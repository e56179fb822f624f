/** Runs Apache Kafka's tools against both Millrace and Apache Kafka, and expects the same output. */
import assert from 'node:assert/strict';
import { informed } from '../clients/quorum-calls.ts';
import { type Millrace, plainProperties, startMillrace } from '../nodes/millrace.ts';
import { type ApacheKafka, startApacheKafka } from './apache-broker.ts';
import { ApacheTools, type ToolOptions } from './apache-tools.ts';
import { plainNode } from './plain-node.ts';

/** Replaces node-specific text before two outputs are compared. */
export type Substitution = readonly [string | RegExp, string];

export interface SideBySideOptions extends ToolOptions {
  /** Additional substitutions. */
  readonly also?: readonly Substitution[];
}

export interface SideBySide {
  readonly ours: Millrace;
  readonly theirs: ApacheKafka;
  readonly tools: ApacheTools;
  /**
   * Runs a tool against both nodes, with `--bootstrap-server` before `args`. Asserts that status and output match,
   * apart from IDs, ports, times and directories. Returns the output for Millrace.
   */
  same(mainClass: string, args: readonly string[], options?: SideBySideOptions): Promise<string>;
  close(): Promise<void>;
}

export async function startSideBySide(): Promise<SideBySide> {
  const tools = new ApacheTools();
  const theirs = await startApacheKafka();
  const ours = await startWithTheirProperties().catch(async (error: unknown) => {
    await theirs.stop();
    throw error;
  });
  const words = (node: Millrace | ApacheKafka, directory: string): Substitution[] => [
    // Keys that Apache Kafka does not have.
    [/^ {2}millrace\..*\n/gm, ''],
    [node.bootstrap, 'BOOTSTRAP'],
    [directory, 'DIRECTORY'],
    [new RegExp(`\\b${node.port}\\b`, 'g'), 'PORT'],
    [new RegExp(`\\b${node.controllerPort}\\b`, 'g'), 'CONTROLLER-PORT'],
    [/(?<![\w-])[\w-]{22}(?![\w-])/g, 'UUID'],
    [/(?<!\d)\d{13}(?!\d)/g, 'TIME'],
  ];
  const ourWords = words(ours, ours.directory);
  const theirWords = words(theirs, theirs.logDirectory);
  return {
    ours,
    theirs,
    tools,
    async same(mainClass, args, options = {}) {
      const say = async (node: Millrace | ApacheKafka, substitutions: readonly Substitution[]): Promise<string> => {
        await informed([node.port]);
        const allArgs = ['--bootstrap-server', node.bootstrap, ...args];
        const { code, stdout, stderr } = await tools.run(mainClass, allArgs, options);
        let text = `${code}\n${stdout}\n${stderr}`;
        for (const [from, to] of [...substitutions, ...(options.also ?? [])]) text = text.replaceAll(from, to);
        return text;
      };
      const our = await say(ours, ourWords);
      assert.equal(our, await say(theirs, theirWords), `${mainClass} ${args.join(' ')}`);
      return our;
    },
    async close() {
      tools.close();
      await Promise.all([ours[Symbol.asyncDispose](), theirs.stop()]);
    },
  };
}

/** Uses Apache Kafka's properties, apart from ports and directories, because `--describe --all` prints them. */
function startWithTheirProperties(): Promise<Millrace> {
  const places = plainProperties(0, 0, '');
  const properties = Object.entries(plainNode(0, 0, '')).filter(([key]) => !(key in places));
  // A Millrace-only key would appear in the described configs once it is set.
  return startMillrace({ properties: Object.fromEntries(properties), without: ['millrace.metrics.listener'] });
}

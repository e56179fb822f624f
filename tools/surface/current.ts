/** Lists the public surface of this checkout, one name per line. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import type { Command } from 'commander';
import { runCommand } from '#cli/kit/run-command.ts';
import { Context } from '#cli/millrace/context.ts';
import { makeProgram } from '#cli/millrace/main.ts';
import { exitStatus } from '#engine/coordinator/exit.ts';
import { clientMetricsKeys, groupKeys, nodeKeys, topicKeys } from '#engine/metadata/config/definitions.ts';
import { metricDefinitions } from '#engine/metrics/catalog.ts';
import { Gateway } from '#features/gateway/gateway.ts';
import manifest from '#package.json' with { type: 'json' };
import { repositoryRoot } from '../source-files.ts';

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string }[];
}

export async function currentSurface(): Promise<string[]> {
  const keys = { node: nodeKeys, topic: topicKeys, group: groupKeys, 'client-metrics': clientMetricsKeys };
  const lines = [
    ...commandLines(makeProgram(new Context(capture().streams)), 'millrace'),
    ...(await scriptLines()),
    ...Object.entries(exitStatus).map(([cause, status]) => `exit node ${cause} ${status}`),
    ...(await exportLines()),
    ...(await routeLines()),
    ...Object.entries(keys).flatMap(([scope, each]) => [...each.keys()].map((key) => `config ${scope} ${key}`)),
    ...metricDefinitions.map(({ name, type }) => `metric ${name} ${type}`),
    // A new label changes the identity of every series, so the labels of a metric form one line.
    ...metricDefinitions.map(({ name, labels }) => `labels ${name} {${labels.toSorted()}}`),
  ];
  return [...new Set(lines)].sort();
}

function capture() {
  const printed = { text: '' };
  const out = new Writable({
    write(chunk, _encoding, done) {
      printed.text += chunk;
      done();
    },
  });
  return { printed, streams: { stdin: Readable.from([]), stdout: out, stderr: out } };
}

function commandLines(command: Command, path: string): string[] {
  const flags = command.options.flatMap(({ short, long, argChoices = [] }) => [
    ...[short, long].filter((flag) => flag !== undefined),
    ...argChoices.map((choice) => `${long} ${choice}`),
  ]);
  const below = command.commands.flatMap((each) =>
    [each.name(), ...each.aliases()].flatMap((name) => commandLines(each, `${path} ${name}`)),
  );
  return [`command ${path}`, ...flags.map((flag) => `flag ${path} ${flag}`), ...below];
}

/** Lists the Apache Kafka commands, the flags in their help text, and the exit status of printing that help. */
async function scriptLines(): Promise<string[]> {
  const modules = new Set(readdirSync(join(repositoryRoot, 'cli/kafka')));
  const scripts = readdirSync(join(repositoryRoot, 'bin')).filter((name) => /^kafka-.*\.sh$/.test(name));
  const lines = scripts.map((script) => `command ${script}`);
  // The scripts that start and stop nodes act on this machine's processes, so they are not run.
  for (const script of scripts.filter((name) => !name.startsWith('kafka-server-'))) {
    const module = script.replace(/sh$/, 'ts');
    if (!modules.has(module)) continue;
    const { run } = await import(join(repositoryRoot, 'cli/kafka', module));
    const { printed, streams } = capture();
    lines.push(`exit ${script} --help ${await runCommand(run, ['--help'], streams)}`);
    for (const [, list] of printed.text.matchAll(/\{([a-z][\w,-]+)\}/g)) {
      for (const subcommand of list.split(',')) {
        lines.push(`command ${script} ${subcommand}`);
        await runCommand(run, [subcommand, '--help'], streams);
      }
    }
    for (const [flag] of printed.text.matchAll(/(?<![\w-])--[a-z][\w.-]*\w/g)) lines.push(`flag ${script} ${flag}`);
  }
  return lines;
}

async function exportLines(): Promise<string[]> {
  const entries = {
    '.': await import('#features/embed/index.ts'),
    './queue': await import('#features/embed/queue.ts'),
  };
  const names = Object.entries(entries).flatMap(([entry, all]) => Object.keys(all).map((name) => `${entry} ${name}`));
  return [...Object.keys(manifest.exports), ...names].map((name) => `export ${name}`);
}

/** A gateway can describe its routes without contacting its cluster. */
async function routeLines(): Promise<string[]> {
  const cluster = { bootstrap: '127.0.0.1:0' };
  const ignore = (): void => {};
  await using gateway = await Gateway.start({
    cluster,
    callers: { ...cluster, mechanisms: [] },
    listeners: [{ host: '127.0.0.1', port: 0 }],
    schemas: { name: '_schemas', replicationFactor: 1 },
    version: manifest.version,
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  });
  const response = await fetch(`http://127.0.0.1:${gateway.ports[0]}/openapi.json`);
  const { paths } = (await response.json()) as { paths: Record<string, Record<string, Operation>> };
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, { parameters = [] }]) => {
      const route = `route ${method.toUpperCase()} ${path.replace(/\{\w+\}/g, '{}')}`;
      return [route, ...parameters.filter((each) => each.in === 'query').map(({ name }) => `${route} ?${name}`)];
    }),
  );
}

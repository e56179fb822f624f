import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { type Address, parseAddresses } from '#client/addresses.ts';
import { CommandError } from '#features/common/command-error.ts';
import { clientSettings } from '#features/common/connect.ts';
import { installation } from '#features/common/installation.ts';
import { readPropertiesFile, readPropertiesIfPresent } from '#features/common/properties-file.ts';
import { listProcesses, nodesAmong, selectNodes } from '../../kit/server/running-nodes.ts';
import type { CommonOptions, Context } from '../context.ts';
import type { PropertyLine } from '../doctor/advice.ts';
import { examine, type Finding } from '../doctor/examine.ts';

export function addDoctor(program: Command, context: Context): void {
  program
    .command('doctor [host:port]')
    .description(
      "diagnose connection problems by following the steps of a client, measure a local broker's disks, and suggest fixes",
    )
    .action(async (address: string | undefined, _options: object, command: Command) => {
      const { server, format, commandConfig } = command.optsWithGlobals<CommonOptions>();
      const protection = commandConfig === undefined ? {} : clientSettings(readPropertiesFile(commandConfig));
      const findings: Finding[] = [];
      const report = (finding: Finding): void => {
        findings.push(finding);
        if (format === 'table') printFinding(context, finding);
      };
      const asked = readAddress(address ?? server);
      for await (const finding of examine(asked, findAdvertisedListenersLine, protection)) report(finding);
      if (findings.some(({ isGood }) => !isGood)) (await examineLocalNode(asked)).forEach(report);
      else (await examineLocalDisks(asked)).forEach(report);
      if (format === 'json') context.say(JSON.stringify(findings, null, 2));
      if (findings.every(({ isGood }) => isGood)) {
        if (format === 'table') context.say('Clients on this machine can connect.');
      } else context.status = 1;
    });
}

function readAddress(text: string): Address {
  try {
    return parseAddresses(text)[0]!;
  } catch (error) {
    if (error instanceof RangeError) throw new CommandError(error.message);
    throw error;
  }
}

function printFinding(context: Context, { isGood, isWarning, what, advice }: Finding): void {
  const mark = isWarning ? context.style('yellow', 'look ') : context.style('green', 'ok   ');
  context.say(`${isGood ? mark : context.style('red', 'wrong')}  ${what}`);
  if (advice !== undefined) context.say(advice.replace(/^/gm, '       '));
}

function localNodes() {
  return nodesAmong(listProcesses(), realpathSync(join(installation, 'bin/millrace.js')), readPropertiesIfPresent);
}

async function examineLocalNode(address: Address): Promise<Finding[]> {
  const { localQuorumWaits } = await import('../node/quorum-waits.ts');
  return (await localQuorumWaits(address)).map((warning) => ({ isGood: true, isWarning: true, ...warning }));
}

async function examineLocalDisks(address: Address): Promise<Finding[]> {
  const [local, { examineDisk }] = await Promise.all([import('../node/local-nodes.ts'), import('../doctor/disks.ts')]);
  const directories = local.nodeAt(address, local.localNodes())?.logDirectories ?? [];
  const warnings = (await Promise.all(directories.map(examineDisk))).flat();
  return warnings.map(({ what, advice }) => ({ isGood: true, isWarning: true, what, advice }));
}

const advertised = /^\s*advertised\.listeners\s*[=:]/;

/** Where `advertised.listeners` is set for a node on this machine; null for remote nodes. */
function findAdvertisedListenersLine(nodeId: number): PropertyLine | null {
  const nodes = selectNodes(localNodes(), { nodeId: String(nodeId), role: undefined });
  const file = nodes.length === 1 ? nodes[0]!.file : undefined;
  if (file === undefined) return null;
  const lines = readFileSync(file, 'utf8').split(/\r?\n/);
  const index = lines.findLastIndex((line) => advertised.test(line));
  return { file, line: index < 0 ? null : index + 1 };
}

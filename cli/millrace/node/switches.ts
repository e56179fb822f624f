/** Stops and starts a node's process, using the operator's commands or like `kafka-server-start.sh -daemon`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { NodeOperation } from '#features/balance/nodes/node-operation.ts';
import { CommandError } from '#features/common/command-error.ts';
import { workFolder } from '#features/common/installation.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { listProcesses, type ProcessLine, signalNodes } from '../../kit/server/running-nodes.ts';
import { startDaemon } from '../../kit/server/start-daemon.ts';
import { runningNodes } from '../../kit/server/stop-nodes.ts';
import { readDirectories } from './directories.ts';

export interface NodeControl {
  stop(): Promise<void>;
  start(): Promise<void>;
}

export function advertisedHost({ advertisedBrokerListeners, advertisedControllerListeners }: BrokerConfig): string {
  return [...advertisedBrokerListeners, ...advertisedControllerListeners][0]?.host || 'localhost';
}

/** The host comes from the cluster, so it is passed as a variable and never becomes part of the command. */
export async function runShell(
  work: Pick<NodeOperation, 'say'>,
  command: string,
  id: number,
  host: string,
): Promise<void> {
  work.say(`Running for node ${id}: ${command}`);
  const env = { ...process.env, NODE_ID: String(id), NODE_HOST: host };
  const [code, signal] = await once(spawn(command, { shell: true, stdio: 'inherit', env }), 'exit');
  if (code !== 0) throw new CommandError(`The command exited with ${signal ?? `status ${code}`}: ${command}`);
}

/** Throws CommandError. */
export async function startLocally(
  work: Pick<NodeOperation, 'say'>,
  id: number,
  words: readonly string[],
): Promise<void> {
  work.say(`Starting node ${id} in the background.`);
  const log = await startDaemon(words);
  work.say(`Node ${id} runs, and writes its output to ${log}. \`millrace stop --node-id ${id}\` stops it.`);
}

/**
 * Finds a local node started by `kafka-server-start.sh -daemon`. Nodes under systemd or another supervisor have no PID
 * file, and restarting them from here would detach them from it.
 */
export async function localDaemon(work: NodeOperation, id: number, clusterId: string): Promise<NodeControl | null> {
  const pidFile = resolve(process.env.LOG_DIR || resolve(workFolder(), 'logs'), `kafkaServer-${id}.pid`);
  const pid = existsSync(pidFile) ? Number(readFileSync(pidFile, 'utf8')) : null;
  const node = runningNodes().find((each) => each.pid === pid);
  const line = (): ProcessLine | undefined => listProcesses().find((each) => each.pid === pid);
  const { words = [], directory = process.cwd() } = line() ?? {};
  if (node?.file === undefined || !words.includes(node.file)) return null;
  // Detect config errors now, before the node is stopped.
  const config = readBrokerConfig(node.file, [...node.properties]);
  const directories = await inDirectory(directory, () => readDirectories(config));
  if (config.nodeId !== id || !directories.some(({ meta }) => meta?.clusterId === clusterId)) return null;
  return {
    async stop() {
      work.say(`Stopping node ${id} (process ${pid}).`);
      const [failure] = signalNodes([node], constants.signals.SIGTERM, (to, signal) => process.kill(to, signal));
      if (failure !== undefined) throw new CommandError(failure);
      await work.waitFor(`node ${id} has stopped`, async () =>
        line() === undefined ? null : 'its process is still running',
      );
    },
    start: () => inDirectory(directory, () => startLocally(work, id, words.slice(words.indexOf(node.file!)))),
  };
}

/** Relative paths in a node's config are resolved against its working directory. */
async function inDirectory<T>(directory: string, work: () => Promise<T>): Promise<T> {
  const own = process.cwd();
  process.chdir(directory);
  try {
    return await work();
  } finally {
    process.chdir(own);
  }
}

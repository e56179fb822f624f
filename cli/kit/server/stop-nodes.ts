import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import { installation } from '#features/common/installation.ts';
import { readPropertiesIfPresent } from '#features/common/properties-file.ts';
import {
  listProcesses,
  type NodeFilter,
  nodesAmong,
  type RunningNode,
  readSignal,
  selectNodes,
  signalNodes,
} from './running-nodes.ts';

/** The nodes of this installation. */
export function runningNodes(): RunningNode[] {
  return nodesAmong(listProcesses(), realpathSync(join(installation, 'bin/millrace.js')), readPropertiesIfPresent);
}

/** Sends SIGTERM (or the signal in SIGNAL) to nodes of this installation. Throws CommandError. */
export function stopNodes(wanted: NodeFilter): void {
  const found = selectNodes(runningNodes(), wanted);
  if (found.length === 0) throw new CommandError('No kafka server to stop');
  const failures = signalNodes(found, readSignal(process.env.SIGNAL || 'TERM'), (pid, signal) => {
    process.kill(pid, signal);
  });
  if (failures.length > 0) throw new CommandError(failures.join('\n'));
}

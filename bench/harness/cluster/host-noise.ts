/** Detects other processes and CPU steal during a measurement. Reads /proc, so it works only on Linux. */
import { readdirSync, readFileSync } from 'node:fs';
import { formatNumber } from '../results/figures.ts';
import { otherProgramsWarning } from '../results/report.ts';
import { statFields, ticksPerSecond } from './process-stats.ts';

/** An idle system uses fewer cores than this. */
const maxOtherCores = 0.1;
/** Taking turns does not cancel steal, because it costs the side more that is closer to saturating the machine. */
const maxStolen = 0.05;
const kernelThreadFlag = 0x00200000;

/** Ticks of all cores since the machine started. */
interface Ticks {
  readonly all: number;
  readonly stolen: number;
}

/** The first line of /proc/stat: user nice system idle iowait irq softirq steal, and guests, which `user` includes. */
export function readTicks(text: string): Ticks {
  const ticks = text.split('\n', 1)[0].split(/\s+/).slice(1, 9).map(Number);
  return { all: ticks.reduce((sum, each) => sum + each, 0), stolen: ticks[7] };
}

export interface ProcessTicks {
  readonly parent: number;
  /** Includes the ticks of exited children. */
  readonly ticks: number;
}

/** The ticks of all processes that do not descend from `own`. */
export function ticksOfOthers(all: ReadonlyMap<number, ProcessTicks>, own: number): number {
  const isOwn = (pid: number): boolean => pid === own || (all.has(pid) && isOwn(all.get(pid)!.parent));
  return [...all].reduce((sum, [pid, { ticks }]) => (isOwn(pid) ? sum : sum + ticks), 0);
}

/** Kernel threads are excluded, because they write back the brokers' pages. */
function readProcesses(): Map<number, ProcessTicks> {
  const all = new Map<number, ProcessTicks>();
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    try {
      const fields = statFields(pid).map(Number);
      if ((fields[6] & kernelThreadFlag) !== 0) continue;
      all.set(pid, { parent: fields[1], ticks: fields[11] + fields[12] + fields[13] + fields[14] });
    } catch (error) {
      // The process has exited, or is not visible to this user.
      if (!['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
  return all;
}

export interface HostNoise {
  readonly warnings: readonly string[];
  readonly stealShare?: number | undefined;
}

export function stealWarnings(share = 0): string[] {
  return share > maxStolen ? [`CPU steal was ${formatNumber(share * 100)}%.`] : [];
}

/** The fields of a measurement that has no other warnings. */
export function noiseFields({ warnings, stealShare }: HostNoise): HostNoise {
  return { warnings: [...warnings, ...stealWarnings(stealShare)], stealShare };
}

/** Call it before a measurement, and the returned function afterwards. */
export function monitorMachine(): () => HostNoise {
  if (process.platform !== 'linux') return () => ({ warnings: [] });
  const look = () => ({
    ...readTicks(readFileSync('/proc/stat', 'utf8')),
    others: ticksOfOthers(readProcesses(), process.pid),
    atMs: performance.now(),
  });
  const before = look();
  return () => {
    const after = look();
    const cores = (after.others - before.others) / ticksPerSecond() / ((after.atMs - before.atMs) / 1000);
    return {
      warnings: cores > maxOtherCores ? [`${otherProgramsWarning} ${formatNumber(cores)} cores.`] : [],
      stealShare: (after.stolen - before.stolen) / Math.max(1, after.all - before.all),
    };
  };
}

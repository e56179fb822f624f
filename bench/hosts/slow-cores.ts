/**
 * Makes processes behave as if each had a host with several slow cores. CFS quotas give every thread a small share of a
 * real core, and every process that share times its cores. It only writes to cgroups that it has created.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

/** The kernel's minimum quota, which keeps the period, and so the pauses of a thread, as short as they can be. */
const quotaUs = 1000;
const maxPeriodUs = 1_000_000;
const scanEveryMs = 200;

const refusal = (reason: string): Error => new Error(`Cores cannot be emulated here: ${reason}.`);

/** The directory of a process's cpu cgroup, from its /proc files `cgroup` and `mountinfo`. Throws without cgroup v1. */
export function cpuCgroupOf(cgroups: string, mounts: string): string {
  const hasCpu = (list = ''): boolean => list.split(',').includes('cpu');
  const own = cgroups
    .split('\n')
    .map((line) => /^\d+:([^:]*):(.*)$/.exec(line))
    .find((match) => hasCpu(match?.[1]))?.[2];
  if (own === undefined) throw refusal('it needs the cpu controller of cgroup v1, and this host has none');
  for (const line of mounts.split('\n')) {
    const [[, , , root, point], [type, , options] = []] = line.split(' - ').map((part) => part.split(' '));
    if (type === 'cgroup' && hasCpu(options) && !relative(root, own).startsWith('..'))
      return join(point, relative(root, own));
  }
  throw refusal(`the cpu cgroup ${own} is not mounted`);
}

function ownCpuCgroup(): string {
  if (process.platform !== 'linux') throw refusal('it needs Linux');
  if (process.getuid?.() !== 0) throw refusal('it needs root');
  return cpuCgroupOf(readFileSync('/proc/self/cgroup', 'utf8'), readFileSync('/proc/self/mountinfo', 'utf8'));
}

/** Dispose of it after its processes have ended, because a cgroup with threads cannot be removed. */
export class SlowCores implements Disposable {
  readonly directory: string;
  private readonly cores: number;
  private readonly periodUs: number;
  /** The cores of each cgroup, with parents before their children. */
  private readonly groups = new Map<string, number>();
  private readonly pids = new Set<number>();
  private timer: NodeJS.Timeout | undefined;
  private failure: Error | null = null;

  /** `share` is the speed of an emulated core, as a share of a real one. Throws where cores cannot be emulated. */
  constructor(cores: number, share: number) {
    this.cores = cores;
    this.periodUs = Math.round(quotaUs / share);
    if (!(this.periodUs >= quotaUs && this.periodUs <= maxPeriodUs)) {
      throw refusal(`an emulated core needs 0.1% to 100% of a real one, not ${(100 * share).toPrecision(2)}%`);
    }
    const parent = ownCpuCgroup();
    try {
      this.directory = mkdtempSync(join(parent, 'millrace-hosts-'));
    } catch (error) {
      throw refusal(`no cgroup can be created in ${parent} (${(error as Error).message})`);
    }
    if (readdirSync(this.directory).includes('cpu.cfs_quota_us')) return;
    rmdirSync(this.directory);
    throw refusal('the kernel has no CFS bandwidth control');
  }

  /** Slows these processes down until `release`, including the threads that they start later. */
  limit(pids: readonly number[]): void {
    for (const pid of pids) this.pids.add(pid);
    this.placeThreads();
    for (const [group, cores] of this.groups) writeFileSync(join(group, 'cpu.cfs_quota_us'), `${cores * quotaUs}`);
    clearInterval(this.timer);
    this.timer = setInterval(() => {
      try {
        for (const group of this.placeThreads()) writeFileSync(join(group, 'cpu.cfs_quota_us'), `${quotaUs}`);
      } catch (error) {
        this.failure ??= error as Error;
      }
    }, scanEveryMs);
  }

  /** Restores their full speed. Throws if a thread has escaped its limit, because the result would be wrong. */
  release(): void {
    clearInterval(this.timer);
    for (const group of this.groups.keys()) writeFileSync(join(group, 'cpu.cfs_quota_us'), '-1');
    if (this.failure !== null) throw this.failure;
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer);
    for (const group of [...this.groups.keys()].reverse()) rmdirSync(group);
    rmdirSync(this.directory);
  }

  /** Moves each new thread into a cgroup of its own, and returns those cgroups. */
  private placeThreads(): string[] {
    const added: string[] = [];
    for (const pid of this.pids) {
      const host = join(this.directory, `${pid}`);
      if (!this.groups.has(host)) this.create(host, this.cores);
      for (const thread of readdirSync(`/proc/${pid}/task`)) {
        const group = join(host, thread);
        if (this.groups.has(group)) continue;
        this.create(group, 1);
        added.push(group);
        try {
          writeFileSync(join(group, 'tasks'), thread);
        } catch (error) {
          // The thread has just ended.
          if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
        }
      }
    }
    return added;
  }

  private create(group: string, cores: number): void {
    mkdirSync(group);
    this.groups.set(group, cores);
    writeFileSync(join(group, 'cpu.cfs_period_us'), `${this.periodUs}`);
  }
}

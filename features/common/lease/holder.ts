/** The process behind a claim on the lease. */
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

export interface LeaseHolder {
  /** Without options, which may contain secrets: `node restart 1 2`. */
  readonly command: string;
  readonly host: string;
  readonly pid: number;
  /** Equal for processes in the same PID namespace; empty if the system does not report it. */
  readonly pidNamespace: string;
}

const bootIdFile = '/proc/sys/kernel/random/boot_id';
const namespaceLink = '/proc/self/ns/pid';

function ownPidNamespace(): string {
  if (!existsSync(bootIdFile) || !existsSync(namespaceLink)) return '';
  return `${readFileSync(bootIdFile, 'utf8').trim()} ${readlinkSync(namespaceLink)}`;
}

export function thisProcess(command: string): LeaseHolder {
  return { command, host: hostname(), pid: process.pid, pidNamespace: ownPidNamespace() };
}

/** True only if the holder was a local process that has exited, in which case the expiry need not be awaited. */
export function hasExited({ host, pid, pidNamespace }: LeaseHolder): boolean {
  if (pidNamespace === '' || pidNamespace !== ownPidNamespace() || host !== hostname() || !(pid > 0)) return false;
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

export function holderText(holder: Omit<LeaseHolder, 'pidNamespace'> | null): string {
  return holder === null
    ? 'another command'
    : `\`millrace ${holder.command}\` (process ${holder.pid} on ${holder.host})`;
}

/** The result is stored as an entry of a list config, so it must not contain commas. */
export function encodeHolder(holder: LeaseHolder): string {
  return new URLSearchParams({ ...holder, pid: String(holder.pid) }).toString();
}

export function decodeHolder(text: string): LeaseHolder {
  const fields = new URLSearchParams(text);
  // Sanitize the text, which comes from the cluster and is printed to a terminal.
  const field = (name: keyof LeaseHolder): string => (fields.get(name) ?? '').replace(/\p{Cc}/gu, '\u{fffd}');
  return {
    command: field('command'),
    host: field('host'),
    pid: Number.parseInt(field('pid'), 10) || 0,
    pidNamespace: field('pidNamespace'),
  };
}

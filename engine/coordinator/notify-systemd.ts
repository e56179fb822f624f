import type { Logger } from '../base/logger.ts';

/**
 * Tells systemd that the node serves, if it runs as a service with `Type=notify`. Node cannot send a datagram to a Unix
 * socket, so systemd's own program does it; the unit needs `NotifyAccess=all` for that.
 */
export function notifySystemdReady(status: string, logger: Logger): void {
  if (!process.env.NOTIFY_SOCKET) return;
  // Other starts need not load this module.
  const { execFile } = process.getBuiltinModule('node:child_process');
  execFile('systemd-notify', ['--ready', `--status=${status}`], (error) => {
    if (error !== null) logger.warn({}, `systemd could not be told that the node is ready: ${error.message.trim()}`);
  });
}

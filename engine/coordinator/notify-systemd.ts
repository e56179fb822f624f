import type { Logger } from '../base/logger.ts';

/**
 * Signals readiness to systemd for services with `Type=notify`. Node cannot send a datagram to a Unix socket, so this
 * runs systemd-notify, which requires `NotifyAccess=all`.
 */
export function notifySystemdReady(status: string, logger: Logger): void {
  if (!process.env.NOTIFY_SOCKET) return;
  // Loaded lazily, because only systemd services need it.
  const { execFile } = process.getBuiltinModule('node:child_process');
  execFile('systemd-notify', ['--ready', `--status=${status}`], (error) => {
    if (error !== null)
      logger.warn({}, `systemd could not be notified that the node is ready: ${error.message.trim()}`);
  });
}

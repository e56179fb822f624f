import type { Listener } from '#engine/base/transport.ts';
import type { BindError } from '#engine/io/net/bind-error.ts';
import { type ListenOptions, listen } from '#engine/io/net/listener.ts';
import type { ShardListener, ShardReport } from '#engine/shard/shard-task.ts';

type Serving = Omit<ListenOptions, 'host' | 'port' | 'reusePort' | 'backlog'>;

interface OpenListener {
  socket?: Listener;
  isClosed: boolean;
}

/** The listening sockets of one shard. */
export class ShardListeners {
  private readonly open = new Map<string, OpenListener>();
  private readonly serving: (name: string) => Serving;
  private readonly report: (report: ShardReport) => void;

  constructor(serving: (name: string) => Serving, report: (report: ShardReport) => void) {
    this.serving = serving;
    this.report = report;
  }

  /** Opens those that are not open yet, and reports on each of them. */
  listen(listeners: readonly ShardListener[], backlog: number): void {
    for (const wanted of listeners) {
      const { name: listener } = wanted;
      if (this.open.has(listener)) continue;
      const open: OpenListener = { isClosed: false };
      this.open.set(listener, open);
      this.bind(wanted, backlog, open).then(
        () => this.report({ kind: 'listening', listener }),
        (error: Partial<BindError>) => {
          if (!open.isClosed) this.close(listener);
          this.report({ kind: 'listenFailed', listener, message: String(error.message), reason: error.reason });
        },
      );
    }
  }

  close(name: string): void {
    const open = this.open.get(name);
    if (open === undefined) return;
    this.open.delete(name);
    open.isClosed = true;
    open.socket?.close(() => {});
  }

  closeAll(): void {
    for (const name of this.open.keys()) this.close(name);
  }

  private async bind(wanted: ShardListener, backlog: number, open: OpenListener): Promise<void> {
    const { name, host, port, reusePort } = wanted;
    open.socket = await listen({ ...this.serving(name), host, port, reusePort, backlog });
    if (open.isClosed) open.socket.close(() => {});
  }
}

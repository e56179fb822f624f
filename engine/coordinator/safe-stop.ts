import type { Uuid } from '../base/brands.ts';
import { StopPermission } from '../controller-access/channel/stop-permission.ts';
import { systemClock } from '../io/clock.ts';
import type { BrokerSide } from './broker-side.ts';
import type { MetadataSide } from './metadata-side.ts';
import type { NodeOptions } from './node-options.ts';

interface SafeStopOptions extends Pick<NodeOptions, 'config' | 'logger'> {
  readonly metadata: MetadataSide;
  readonly broker: BrokerSide | undefined;
  readonly incarnationId: Uuid;
}

/** Connects the wait for permission to stop with the node's logs and metadata. The wait begins at once. */
export class SafeStop {
  readonly over: Promise<void>;
  private readonly options: SafeStopOptions;
  private readonly permission: StopPermission;

  constructor(options: SafeStopOptions) {
    this.options = options;
    const { config, logger, metadata, broker, incarnationId } = options;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.over = promise;
    this.permission = new StopPermission({
      nodeId: config.nodeId,
      incarnationId,
      timeoutMs: config.values.number('millrace.safe.shutdown.timeout.ms'),
      pauseMs: config.values.number('millrace.safe.shutdown.pause.ms'),
      silenceMs: config.values.number('broker.session.timeout.ms'),
      clock: systemClock,
      logger,
      ask: metadata.toController.ask,
      flush: (done) => this.flush().then(done),
      done: resolve,
    });
    if (broker?.lacksController) this.permission.giveUp('no active controller responds');
    else this.permission.start();
  }

  giveUp(why: string): void {
    this.permission.giveUp(why);
  }

  /** When all nodes stop, the last controller may be gone before this node asks again. */
  imageChanged(): void {
    const { config, metadata, incarnationId } = this.options;
    const { brokers, controllers } = metadata.image.committed;
    const own = [brokers.get(config.nodeId), controllers.get(config.nodeId)];
    if (own.some((each) => each?.mayStop && each.incarnationId === incarnationId)) this.permission.foundInMetadata();
  }

  private async flush(): Promise<void> {
    const { broker, logger } = this.options;
    if (broker === undefined) return;
    try {
      await broker.flushLogs();
      logger.info({}, 'the logs are flushed');
    } catch (error) {
      logger.warn({ err: error }, 'the logs could not be flushed before the shutdown');
    }
  }
}

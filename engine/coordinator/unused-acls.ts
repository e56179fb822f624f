import type { Logger } from '../base/logger.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { retainedKey } from '../metadata/image/retained-key.ts';
import type { ImageChanges } from '../metadata/image/states.ts';

/** Warns once if the metadata has access control lists that this node does not enforce. */
export class UnusedAcls {
  private readonly logger: Logger;
  private isDone: boolean;

  constructor({ values }: Pick<BrokerConfig, 'values'>, logger: Logger) {
    this.logger = logger;
    this.isDone = values.text('authorizer.class.name') !== '';
  }

  imageChanged({ changedRetained }: Pick<ImageChanges, 'changedRetained'>): void {
    if (this.isDone) return;
    for (const key of changedRetained) {
      if (!key.startsWith(retainedKey.acl(''))) continue;
      this.isDone = true;
      const reason = 'authorizer.class.name is not set';
      this.logger.warn({ reason }, 'the ACLs in the metadata are not enforced: all clients have full access');
      return;
    }
  }
}

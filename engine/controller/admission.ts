import type { MetadataImage } from '../metadata/image/metadata-image.ts';
import { allAcls, changedAcls, changedQuotas } from '../metadata/image/retained-records.ts';
import type { ImageChanges } from '../metadata/image/states.ts';
import { apiKey } from '../protocol/api-table.ts';
import { errorCode } from '../protocol/errors.ts';
import type { Authorizer } from '../security/authorizer.ts';
import type { AnyCheck, AnyCheckResult } from '../security/checks/check.ts';
import type { Identity } from '../security/identity.ts';
import type { QuotaClient } from '../security/quota-table.ts';
import type { Quotas } from '../security/quotas.ts';

export interface AdmissionOptions {
  readonly image: MetadataImage;
  /** Absent if authorization is disabled. */
  readonly authorizer?: Authorizer | undefined;
  /** Absent if there are no quotas. */
  readonly quotas?: Quotas | undefined;
}

/** From these versions on, requests over the mutation quota are rejected instead of only throttled (KIP-599). */
const strictSince: Readonly<Record<number, number | undefined>> = {
  [apiKey.CreateTopics]: 6,
  [apiKey.DeleteTopics]: 5,
  [apiKey.CreatePartitions]: 3,
};

/** Applies the ACLs and quotas of the committed image to requests to the controller. */
export class Admission {
  private readonly options: AdmissionOptions;
  /** The ACLs of the image apply only from this offset on, because a new leader may still have older ones. */
  private neededOffset = -1;

  constructor(options: AdmissionOptions) {
    this.options = options;
  }

  /** This node becomes the leader; its log ends at the offset. */
  lead(endOffset: number): void {
    this.neededOffset = endOffset - 1;
  }

  imageChanged({ changedRetained }: ImageChanges): void {
    const { image, authorizer, quotas } = this.options;
    const { retained } = image.committed;
    const rules = authorizer?.isLoaded === false ? allAcls(retained) : changedAcls(retained, changedRetained);
    if (rules !== null) authorizer?.apply(rules);
    const changed = changedQuotas(retained, changedRetained);
    if (changed !== null) quotas?.apply(changed);
  }

  run(check: AnyCheck, version: number, request: never, identity: Identity): AnyCheckResult {
    const { image, authorizer } = this.options;
    if (authorizer === undefined) return { request };
    if (image.committed.offset < this.neededOffset && !authorizer.isSuperUser(identity)) {
      return { errorCode: errorCode.NOT_CONTROLLER };
    }
    const access = authorizer.accessOf(identity);
    const topicName = (id: string): string | undefined => image.written.topicById(id)?.name;
    return check(request, { access, principal: identity.principal, version, topicName });
  }

  /** The counter for the partitions that a request changes; undefined if nothing limits them. */
  mutationsOf(
    key: number,
    version: number,
    { identity, clientId }: { readonly identity: Identity; readonly clientId: string | null },
  ): MutationQuota | undefined {
    const { quotas } = this.options;
    const strict = strictSince[key];
    if (strict === undefined || quotas?.has('controller_mutation_rate') !== true) return undefined;
    return new MutationQuota(quotas, { user: identity.principal.name, clientId: clientId ?? '' }, version >= strict);
  }
}

/** Counts the partitions that a client's request creates or deletes. */
export class MutationQuota {
  private readonly quotas: Quotas;
  private readonly client: QuotaClient;
  private readonly isStrict: boolean;

  constructor(quotas: Quotas, client: QuotaClient, isStrict: boolean) {
    this.quotas = quotas;
    this.client = client;
    this.isStrict = isStrict;
  }

  /** Returns false if the client has exceeded its quota. */
  take(partitions: number): boolean {
    if (this.isStrict && this.waitMs > 0) return false;
    this.quotas.use('controller_mutation_rate', this.client, partitions);
    return true;
  }

  get waitMs(): number {
    return this.quotas.wait('controller_mutation_rate', this.client);
  }
}

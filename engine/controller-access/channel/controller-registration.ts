import type { LeaderEpoch, NodeId, Uuid } from '../../base/brands.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { CertificateExpiry, StoreWarning } from '../../base/tls.ts';
import type { ControllerState, Endpoint, NodeProperty, SupportedRange } from '../../metadata/image/states.ts';
import { errorCode, errorName } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { ControllerRegistrationResponse } from '../../protocol/generated/controller-registration-response.js';
import { silentHostsFeature } from '../../protocol/silent-hosts.ts';
import type { SendRequest } from './controller-client.ts';

export interface ControllerRegistrationOptions {
  readonly nodeId: NodeId;
  /** New for every start of the process. */
  readonly incarnationId: Uuid;
  readonly endpoints: readonly Endpoint[];
  readonly features: readonly SupportedRange[];
  /** The properties that `millrace status` reads from the registration. */
  readonly properties?: readonly NodeProperty[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly ask: SendRequest;
  /** Whether the cluster went on without metadata that this node once had. */
  hasLostMetadata?(): boolean;
}

export function controllerRegistrationRequest({
  nodeId,
  incarnationId,
  endpoints,
  features,
}: Pick<ControllerRegistrationOptions, 'nodeId' | 'incarnationId' | 'endpoints' | 'features'>): object {
  const all = [...features, silentHostsFeature];
  return { controllerId: nodeId, incarnationId, zkMigrationReady: false, listeners: endpoints, features: all };
}

/** How long until a failed registration is tried again. */
const retryMs = 100;
/** A truststore may have hundreds of CAs. */
const maxCertificates = 16;
const maxWarnings = 16;
const maxWarningLength = 1000;

/** Registers a controller-only node's endpoints and features with the active controller (KIP-919). */
export class ControllerRegistration {
  readonly #options: ControllerRegistrationOptions;
  #timer: Timer | null = null;
  #isRequestInFlight = false;
  #isClosed = false;
  #report: { certificates: readonly CertificateExpiry[]; texts: readonly string[] } = { certificates: [], texts: [] };
  /** The image cannot tell what was registered, because other implementations drop the certificates. */
  #registeredReport = this.#report;
  #hasImage = false;
  #epoch: LeaderEpoch = -1;
  #registeredEpoch: LeaderEpoch = -1;

  constructor(options: ControllerRegistrationOptions) {
    this.#options = options;
  }

  /** Registers again if this controller's registration in the committed image is missing or outdated. */
  imageChanged(own: ControllerState | undefined, epoch: LeaderEpoch = -1): void {
    const { incarnationId, properties = [] } = this.#options;
    this.#hasImage = true;
    this.#epoch = epoch;
    // Apache Kafka drops the properties from registrations and snapshots, so each leader gets them.
    const lacksProperties = properties.length > 0 && this.#registeredEpoch !== epoch;
    if (own?.incarnationId === incarnationId && this.#registeredReport === this.#report && !lacksProperties) {
      this.#timer?.cancel();
      this.#timer = null;
    } else if (!this.#isRequestInFlight && this.#timer === null) this.#register();
  }

  /** Registers the certificates that expire first, and the first warnings, so that brokers can report them. */
  setCertificates(all: readonly CertificateExpiry[], warnings: readonly StoreWarning[] = []): void {
    const report = {
      certificates: all.toSorted((a, b) => a.notAfterMs - b.notAfterMs).slice(0, maxCertificates),
      texts: warnings.slice(0, maxWarnings).map(({ text }) => text.slice(0, maxWarningLength)),
    };
    if (JSON.stringify(report) === JSON.stringify(this.#report)) return;
    this.#report = report;
    if (this.#hasImage && !this.#isRequestInFlight && this.#timer === null) this.#register();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #register(): void {
    const { ask, logger } = this.#options;
    if (this.#isClosed) return;
    this.#isRequestInFlight = true;
    const [report, epoch] = [this.#report, this.#epoch];
    const { properties = [] } = this.#options;
    const { certificates, texts } = report;
    const warnings = texts.length > 0 && { storeWarnings: { texts } };
    const expiries = certificates.length > 0 && { expiries: { certificates } };
    const loss = this.#options.hasLostMetadata?.() === true && { hasLostMetadata: true };
    const request = {
      ...controllerRegistrationRequest(this.#options),
      ...expiries,
      ...warnings,
      ...loss,
      ...(properties.length > 0 && { properties }),
    };
    ask(apiKey.ControllerRegistration, request, (response) => {
      this.#isRequestInFlight = false;
      const code = (response as ControllerRegistrationResponse | null)?.errorCode ?? errorCode.REQUEST_TIMED_OUT;
      if (code === errorCode.NONE) {
        this.#registeredReport = report;
        this.#registeredEpoch = epoch;
        if (report !== this.#report) this.#register();
        return;
      }
      logger.info({ error: errorName(code) }, 'retrying controller registration');
      this.#scheduleRetry();
    });
  }

  #scheduleRetry(): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.clock.schedule(retryMs, () => {
      this.#timer = null;
      this.#register();
    });
  }
}

import type { Clock } from '../base/clock.ts';
import {
  type Checksum,
  type Compression,
  type CompressionCodec,
  CompressionError,
  compressionCodec,
} from '../base/codec.ts';
import type { Random } from '../base/random.ts';
import { type ClientPush, longestPushedText } from '../protocol/client-push.ts';
import { errorCode } from '../protocol/errors.ts';
import type { GetTelemetrySubscriptionsResponse } from '../protocol/generated/get-telemetry-subscriptions-response.js';
import type { PushTelemetryRequest } from '../protocol/generated/push-telemetry-request.js';
import type { Init } from '../protocol/types.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';
import { randomUuid, reservedUuid, uuidToBytes } from '../protocol/uuid.ts';
import { type RequestedMetrics, requestedMetricsOf, type SubscriptionConfigs } from './client-subscriptions.ts';
import type { TelemetryInstance } from './peer-state.ts';
import type { Request } from './request.ts';

export interface ClientTelemetryOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly random: Random;
  readonly checksum: Checksum;
  readonly compression: Compression;
  /** The maximum size of a push after decompression. */
  readonly maxBytes: number;
  /** How much all clients together may push, so that the thread that reads the metrics keeps up. */
  readonly bytesPerSecond: number;
  subscriptions(): Iterable<SubscriptionConfigs>;
  pushed(push: ClientPush): void;
}

const never = Number.NEGATIVE_INFINITY;
const { none, zstd, lz4, gzip, snappy } = compressionCodec;
/** In order of preference. */
const acceptedCompressionTypes = [zstd, lz4, gzip, snappy];
/** The minimum size charged for a push. */
const minCostBytes = 1024;

/**
 * The broker's side of KIP-714. A client uses one connection for it, so its state belongs to that connection and ends
 * with it. The id of a subscription is computed from its content, so every shard and broker accepts it.
 */
export class ClientTelemetry {
  private readonly options: ClientTelemetryOptions;
  /** The time at which `bytesPerSecond` will have covered all pushes so far. */
  private paidUntilMs = never;

  constructor(options: ClientTelemetryOptions) {
    this.options = options;
  }

  subscribe(givenId: string, context: Request): Init<GetTelemetrySubscriptionsResponse> {
    const { clock, random, maxBytes } = this.options;
    const instance = this.instanceOf(givenId === reservedUuid.zero ? randomUuid(random) : givenId, context);
    const nowMs = clock.monotonicMs();
    const isDue = nowMs - Math.max(instance.askedAtMs, instance.pushedAtMs) >= instance.intervalMs;
    if (!isDue && !instance.mayAsk) return { errorCode: errorCode.THROTTLING_QUOTA_EXCEEDED };
    instance.mayAsk = false;
    if (isDue) {
      instance.askedAtMs = nowMs;
      instance.mayPush = true;
    }
    return {
      clientInstanceId: instance.id,
      subscriptionId: instance.subscriptionId,
      acceptedCompressionTypes,
      pushIntervalMs: instance.intervalMs,
      telemetryMaxBytes: maxBytes,
      deltaTemporality: true,
      requestedMetrics: [...instance.metrics],
    };
  }

  /** Returns the error code. */
  push(request: PushTelemetryRequest, context: Request): number {
    const id = request.clientInstanceId;
    if (id === reservedUuid.zero || id === reservedUuid.one) return errorCode.INVALID_REQUEST;
    const instance = this.instanceOf(id, context);
    const code = this.validatePush(instance, request) || this.take(instance, request, context);
    instance.isTerminating = request.terminating;
    instance.mayAsk = code === errorCode.UNKNOWN_SUBSCRIPTION_ID || code === errorCode.UNSUPPORTED_COMPRESSION_TYPE;
    return code;
  }

  private validatePush(instance: TelemetryInstance, request: PushTelemetryRequest): number {
    if (instance.isTerminating) return errorCode.INVALID_REQUEST;
    const nowMs = this.options.clock.monotonicMs();
    if (instance.mayPush || nowMs - instance.pushedAtMs >= instance.intervalMs) {
      instance.pushedAtMs = nowMs;
      instance.mayPush = false;
    } else if (!request.terminating) return errorCode.THROTTLING_QUOTA_EXCEEDED;
    if (request.subscriptionId !== instance.subscriptionId) return errorCode.UNKNOWN_SUBSCRIPTION_ID;
    if (request.compressionType < none || request.compressionType > zstd) return errorCode.UNSUPPORTED_COMPRESSION_TYPE;
    return request.metrics.length > this.options.maxBytes ? errorCode.TELEMETRY_TOO_LARGE : errorCode.NONE;
  }

  private take(
    { id, intervalMs, metrics: subscribed }: TelemetryInstance,
    request: PushTelemetryRequest,
    context: Request,
  ): number {
    if (request.metrics.length === 0) return errorCode.NONE;
    const { clock, maxBytes, bytesPerSecond, pushed } = this.options;
    const nowMs = clock.monotonicMs();
    if (this.paidUntilMs > nowMs + 1000) return errorCode.THROTTLING_QUOTA_EXCEEDED;
    const metrics = this.inflate(request);
    const costBytes = Math.max(minCostBytes, metrics?.length ?? maxBytes);
    this.paidUntilMs = Math.max(this.paidUntilMs, nowMs) + (1000 * costBytes) / bytesPerSecond;
    if (metrics === null) return errorCode.INVALID_RECORD;
    const { quotaClient } = context;
    const [user, clientId] = [
      quotaClient.user.slice(0, longestPushedText),
      quotaClient.clientId.slice(0, longestPushedText),
    ];
    pushed({ instanceId: id, clientId, user, intervalMs, subscribed, isLast: request.terminating, metrics });
    return errorCode.NONE;
  }

  /**
   * Returns a copy, because the request's memory is reused. Null: the bytes are corrupt, or too large when
   * decompressed.
   */
  private inflate({ compressionType, metrics }: PushTelemetryRequest): Uint8Array | null {
    const { compression, maxBytes } = this.options;
    if (compressionType === none) return new Uint8Array(metrics);
    try {
      return new Uint8Array(compression.decompress(compressionType as CompressionCodec, metrics, maxBytes));
    } catch (error) {
      if (error instanceof CompressionError) return null;
      throw error;
    }
  }

  /** A client's state is reset when its subscription changes. */
  private instanceOf(id: string, { peer, clientId }: Request): TelemetryInstance {
    const wanted = requestedMetricsOf(this.options.subscriptions(), {
      client_instance_id: id,
      client_id: clientId,
      client_software_name: peer.clientSoftwareName,
      client_software_version: peer.clientSoftwareVersion,
      client_source_address: peer.identity.host,
    });
    const subscriptionId = this.subscriptionIdOf(id, wanted);
    const known = peer.telemetry;
    if (known?.id === id && known.subscriptionId === subscriptionId) return known;
    const fresh = { askedAtMs: never, pushedAtMs: never, mayPush: false, mayAsk: false, isTerminating: false };
    const instance = { ...wanted, ...fresh, id, subscriptionId };
    peer.telemetry = instance;
    return instance;
  }

  private subscriptionIdOf(id: string, { metrics, intervalMs }: RequestedMetrics): number {
    const view = new DataView(new ArrayBuffer(16));
    uuidToBytes(id, new Uint8Array(view.buffer), 0);
    const content = this.options.checksum.crc32c(utf8(`[${metrics.join(', ')}]${intervalMs}`));
    return [0, 4, 8, 12].reduce((sum, at) => sum ^ view.getInt32(at), content);
  }
}

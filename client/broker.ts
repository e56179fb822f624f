import { apiRow, apiKey as keys } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { encodeApiVersionsRequest } from '#engine/protocol/generated/api-versions-request.js';
import {
  type ApiVersionsResponse,
  decodeApiVersionsResponse,
} from '#engine/protocol/generated/api-versions-response.js';
import {
  type IdentityOutcome,
  identityCheckVersion,
  identityOutcome,
  identityRequest,
  type NodeIdentity,
} from '#engine/protocol/identity-check.ts';
import { carrierOf } from '#engine/protocol/private-api-keys.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { emptyBytes } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';
import manifest from '#package.json' with { type: 'json' };
import type { Address } from './addresses.ts';
import { type ApiKey, apiName, type RequestOf, type ResponseOf } from './api.ts';
import { ClientConnection, type ConnectionOptions } from './connection.ts';
import { KafkaError, NoResponse, throwIfError } from './errors.ts';
import { sendInVersion } from './older-versions.ts';

interface VersionRange {
  readonly minVersion: number;
  readonly maxVersion: number;
}

export interface BrokerCallOptions {
  /** The highest version that the request is written for. Defaults to the highest that both sides support. */
  readonly newestVersion?: number | undefined;
  readonly timeoutMs?: number | undefined;
}

/** A connection with negotiated API versions, so that callers need not specify one. */
export class KnownBroker {
  readonly connection: ClientConnection;
  private readonly supportedVersions: ReadonlyMap<number, VersionRange>;

  private constructor(connection: ClientConnection, served: ReadonlyMap<number, VersionRange>) {
    this.connection = connection;
    this.supportedVersions = served;
  }

  /** Throws NoResponse or KafkaError. */
  static async connect(address: Address, options: ConnectionOptions): Promise<KnownBroker> {
    const connection = await ClientConnection.open(address, options);
    try {
      const { authenticate, forwardedAddress = emptyBytes } = options;
      // ApiVersions comes first: the broker needs the forwarded address before authentication can fail, and SASL is
      // versioned too.
      const { apiKeys } = await fetchApiVersions(
        connection,
        forwardedAddress.length > 0 ? forwardedAddress : undefined,
      );
      const broker = new KnownBroker(connection, new Map(apiKeys.map((range) => [range.apiKey, range])));
      const saslVersion = broker.supportedVersions.get(keys.SaslAuthenticate)?.maxVersion;
      if (authenticate !== undefined) await connection.authenticate(authenticate, saslVersion);
      return broker;
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  /** Asks the peer whether it is this node. Throws NoResponse. */
  async checkIdentity(identity: NodeIdentity): Promise<IdentityOutcome> {
    if ((this.supportedVersions.get(keys.ApiVersions)?.maxVersion ?? 0) < identityCheckVersion) return 'unchecked';
    const request = identityRequest(identity, manifest.version);
    return identityOutcome(await this.connection.exchange(keys.ApiVersions, identityCheckVersion, request));
  }

  serves(apiKey: number): boolean {
    return this.supportedVersions.has(apiKey);
  }

  /** The highest version that both sides support. Throws KafkaError (UNSUPPORTED_VERSION) if there is none. */
  versionOf(apiKey: number, newestVersion = Number.POSITIVE_INFINITY): number {
    const row = apiRow(apiKey)!;
    const served = this.supportedVersions.get(apiKey);
    const version = Math.min(row.stableMaxVersion, served?.maxVersion ?? -1, newestVersion);
    if (version >= Math.max(row.schemaMinVersion, served?.minVersion ?? 0)) return version;
    const serves =
      served === undefined ? 'does not support it' : `supports ${served.minVersion} to ${served.maxVersion}`;
    const text = `this client supports versions ${row.schemaMinVersion} to ${Math.min(row.stableMaxVersion, newestVersion)}`;
    throw new KafkaError(errorCode.UNSUPPORTED_VERSION, apiName(apiKey), `${this.connection.peer} ${serves}, ${text}`);
  }

  /**
   * Sends a request in the highest version that both sides support. Apache Kafka has no private APIs, so it gets the
   * carrier, and responds without the extension. Throws NoResponse or KafkaError (UNSUPPORTED_VERSION).
   */
  async call<Key extends ApiKey>(
    apiKey: Key,
    request: RequestOf<Key>,
    { newestVersion, timeoutMs }: BrokerCallOptions = {},
  ): Promise<ResponseOf<Key>> {
    // A carrier has the same messages as its private API.
    const key = this.serves(apiKey) ? apiKey : (carrierOf(apiKey) as Key);
    const version = this.versionOf(key, newestVersion);
    return sendInVersion(key, version, request, (each) => this.connection.call(key, version, each, timeoutMs));
  }
}

/** A broker that does not support the request version responds in version 0 with its supported range. */
async function fetchApiVersions(
  connection: ClientConnection,
  forwardedAddress?: Uint8Array,
): Promise<ApiVersionsResponse> {
  const newest = apiRow(keys.ApiVersions)!.stableMaxVersion;
  const first = await sendApiVersions(connection, newest, forwardedAddress);
  if (first.errorCode !== errorCode.UNSUPPORTED_VERSION) return requireSuccess(connection, first);
  const known = first.apiKeys.find(({ apiKey }) => apiKey === keys.ApiVersions)?.maxVersion ?? 0;
  return requireSuccess(connection, await sendApiVersions(connection, Math.min(known, newest), forwardedAddress));
}

function requireSuccess(connection: ClientConnection, response: ApiVersionsResponse): ApiVersionsResponse {
  throwIfError(response.errorCode, `${connection.peer}, ApiVersions`);
  return response;
}

async function sendApiVersions(
  connection: ClientConnection,
  version: number,
  forwardedAddress: Uint8Array | undefined,
): Promise<ApiVersionsResponse> {
  const writer = new Writer();
  const software = { clientSoftwareName: 'millrace', clientSoftwareVersion: manifest.version };
  const request = version >= 3 ? { ...software, forwardedAddress, includePrivateApis: true as const } : {};
  encodeApiVersionsRequest(writer, request, version);
  const body = await connection.exchange(keys.ApiVersions, version, writer.toBytes());
  const isRejection = body.length >= 2 && (body[0]! << 8) + body[1]! === errorCode.UNSUPPORTED_VERSION;
  try {
    return decodeApiVersionsResponse(new Reader(body), isRejection ? 0 : version);
  } catch (cause) {
    throw new NoResponse('malformed', `${connection.peer} does not respond as a Kafka broker does`, { cause });
  }
}

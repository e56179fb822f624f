import type { NodeId } from '../../base/brands.ts';
import type { Digests } from '../../base/digests.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import type { ApiRow } from '../../protocol/api-table.ts';
import { errorCode } from '../../protocol/errors.ts';
import {
  features,
  latestMetadataVersion,
  metadataVersionFeature,
  minMetadataVersion,
} from '../../protocol/features.ts';
import type { ApiVersionsRequest } from '../../protocol/generated/api-versions-request.js';
import type { ApiVersionsResponse } from '../../protocol/generated/api-versions-response.js';
import { identityCheckVersion } from '../../protocol/identity-check.ts';
import type { Init } from '../../protocol/types.ts';
import { verifyForwardedAddress } from '../../security/forwarded-address.ts';
import { decoded, type Handle, type HandlerFactory } from '../api.ts';
import type { Request } from '../request.ts';

/**
 * ApiVersions, versions 0 to 5. Advertises exactly the APIs that this listener serves, but the private ones only to
 * clients that ask for them. A request with an unsupported version gets a version 0 response with UNSUPPORTED_VERSION
 * and the range of ApiVersions itself, so that the client can retry (KIP-511). The request is rejected between
 * SaslHandshake and the end of authentication.
 */
const softwareName = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;
const softwareSince = 3;

/** Extracts the cluster information for ApiVersions from a listener's services. */
type ClusterOf<Services> = (services: Services) => ClusterView;

/** With `digestsOf`, the brokers' gateways can forward their callers' addresses. */
export function apiVersions<Services extends { readonly nodeId: NodeId }>(
  clusterOf: ClusterOf<Services>,
  digestsOf?: (services: Services) => Digests,
): HandlerFactory<Services> {
  return (api, listener) => {
    const { services, responses, apis, keyedPrivateApis } = listener;
    const handle: Handle<ApiVersionsRequest, ApiVersionsResponse, Services> = (
      request,
      context,
      _services,
      respond,
    ) => {
      const { authentication, isAuthenticated } = context.peer;
      if (authentication?.isRunning === true && !isAuthenticated) {
        const reply = (): void => respond({ errorCode: errorCode.ILLEGAL_SASL_STATE });
        authentication.interrupt(api.name, context.exchange, reply);
        return;
      }
      const cluster = clusterOf(services);
      const { forwardedAddress } = request;
      const host =
        digestsOf && forwardedAddress && verifyForwardedAddress(digestsOf(services), cluster.brokers, forwardedAddress);
      if (host === null) {
        // The gateway's broker may have registered a moment ago. The gateway then connects again.
        context.exchange.abort('the forwarded address is not signed by a broker');
        return;
      }
      if (host !== undefined) context.peer.identity = { ...context.peer.identity, host };
      const listed = request.includePrivateApis === true ? [...apis, ...keyedPrivateApis] : apis;
      respond(responseOf(request, context, cluster, services.nodeId, listed));
    };
    return {
      ...decoded(handle)(api, listener),
      respondUnsupported(request) {
        api.loadResponse().then(
          (codec) => {
            const response = describeApis(errorCode.UNSUPPORTED_VERSION, clusterOf(services), [api], 0);
            request.respondEncoded((writer) => codec.encode(writer, response, 0));
          },
          (error: unknown) => responses.fail(request, error),
        );
      },
    };
  };
}

function responseOf(
  request: ApiVersionsRequest,
  context: Request,
  cluster: ClusterView,
  nodeId: NodeId,
  apis: readonly ApiRow[],
): Init<ApiVersionsResponse> {
  if (context.version >= softwareSince) {
    const { clientSoftwareName, clientSoftwareVersion } = request;
    if (!softwareName.test(clientSoftwareName) || !softwareName.test(clientSoftwareVersion)) {
      return { errorCode: errorCode.INVALID_REQUEST };
    }
    context.peer.clientSoftwareName = clientSoftwareName;
    context.peer.clientSoftwareVersion = clientSoftwareVersion;
  }
  if (context.version >= identityCheckVersion) {
    const code = checkClusterAndNode(request, cluster.clusterId, nodeId);
    if (code !== errorCode.NONE) return { errorCode: code };
  }
  return describeApis(errorCode.NONE, cluster, apis, context.version);
}

/** A client that expects another node has stale metadata, and must rebootstrap. */
function checkClusterAndNode(request: ApiVersionsRequest, clusterId: string, nodeId: NodeId): number {
  const [namesCluster, namesNode] = [request.clusterId !== null, request.nodeId !== -1];
  if (namesCluster !== namesNode) return errorCode.INVALID_REQUEST;
  const isMeant = !namesNode || (request.clusterId === clusterId && request.nodeId === nodeId);
  return isMeant ? errorCode.NONE : errorCode.REBOOTSTRAP_REQUIRED;
}

function describeApis(
  code: number,
  { features: finalized, featuresEpoch }: ClusterView,
  apis: readonly ApiRow[],
  version: number,
): Init<ApiVersionsResponse> {
  return {
    errorCode: code,
    apiKeys: apis.map(({ key, minVersion, maxVersion }) => ({ apiKey: key, minVersion, maxVersion })),
    supportedFeatures: supportedFeatures(version),
    finalizedFeaturesEpoch: BigInt(featuresEpoch),
    finalizedFeatures: finalized.map(({ name, level }) => ({ name, minVersionLevel: level, maxVersionLevel: level })),
  };
}

/** Before version 4, responses cannot contain a feature whose lowest level is 0 (KIP-1022). */
function supportedFeatures(version: number): { name: string; minVersion: number; maxVersion: number }[] {
  const all = features.map(({ name, minLevel, maxLevel }) => ({ name, minVersion: minLevel, maxVersion: maxLevel }));
  all.push({ name: metadataVersionFeature, minVersion: minMetadataVersion, maxVersion: latestMetadataVersion });
  return version >= 4 ? all : all.filter(({ minVersion }) => minVersion > 0);
}

import type { Clock } from '../../base/clock.ts';
import {
  type Api,
  type ApiHandler,
  decoded,
  forwarded,
  type Handle,
  handlersOf,
  withServices,
} from '../../broker/api.ts';
import { handleSaslHandshake } from '../../broker/handlers/17-sasl-handshake.ts';
import { apiVersions } from '../../broker/handlers/18-api-versions.ts';
import { handleDescribeAcls } from '../../broker/handlers/29-describe-acls.ts';
import { handleDescribeConfigs, mayDescribeConfigs } from '../../broker/handlers/32-describe-configs.ts';
import { handleSaslAuthenticate } from '../../broker/handlers/36-sasl-authenticate.ts';
import { alterOnController } from '../../broker/handlers/44-incremental-alter-configs.ts';
import {
  handleDescribeUserScramCredentials,
  mayDescribeScramCredentials,
} from '../../broker/handlers/50-describe-user-scram-credentials.ts';
import { type ControllerView, handleDescribeControllers } from '../../broker/handlers/60-describe-cluster.ts';
import { handleDescribeDelegationToken } from '../../broker/handlers/delegation-tokens.ts';
import { LongResponses } from '../../broker/long-responses.ts';
import type { Request } from '../../broker/request.ts';
import type { AuthenticationServices } from '../../broker/sasl-authentication.ts';
import { decidedApis } from '../../controller/api-calls.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import { type ApiRow, apiKey, apiRow } from '../../protocol/api-table.ts';
import { isTooLong } from '../../protocol/encode-response.ts';
import { describeQuorumApi } from '../../quorum/describe-quorum.ts';
import { serveFetch, serveFetchSnapshot } from '../../quorum/network/raft-fetch-server.ts';
import {
  type RaftServices,
  type RequestOrigin,
  type RespondToRaftRequest,
  serveBeginEpoch,
  serveEndEpoch,
  serveUpdateVoter,
  serveVote,
} from '../../quorum/network/raft-server.ts';
import { changeVotersApi } from '../../quorum/network/voter-changes.ts';
import { inHandler, needs, nothing } from '../../security/checks/authorization.ts';
import { alterCluster, clusterAction, mayDescribeAcls } from '../../security/checks/cluster.ts';
import { mayDescribeTokens } from '../../security/checks/tokens.ts';
import type { Identity } from '../../security/identity.ts';
import { quorumError, quorumOperation } from '../channel/quorum-permission.ts';
import { envelopeHandler } from './58-envelope.ts';
import { type ControllerServices, clusterOf, committedConfigSources } from './controller-services.ts';
import { rejectedNodeLogger } from './rejected-node-logger.ts';

/** For the APIs that the controller checks and decides. */
const toController = forwarded<ControllerServices>((request, onResponse, { services, responses }) => {
  const { api, peer, clientId, identity, exchange } = request;
  const from = {
    identity,
    clientId,
    connection: peer,
    softwareName: peer.clientSoftwareName,
    isForwarded: exchange.isForwarded === true,
  };
  if (api.key === apiKey.BrokerHeartbeat) peer.onClose ??= () => services.controller.connectionLost(peer);
  const handle = (body: Uint8Array, respond: typeof onResponse): void =>
    services.controller.handle(api.key, request.version, body, from, respond);
  if (api.key !== apiKey.IncrementalAlterConfigs) handle(bodyOf(request), onResponse);
  else {
    const forward = (body = bodyOf(request)) => new Promise<Uint8Array | null>((resolve) => handle(body, resolve));
    alterOnController(request, services, forward).then(onResponse, (error: unknown) => responses.fail(request, error));
  }
});

const forLoggers = needs('ClusterAction', 'Cluster', 'for loggers');

const logins = (services: ControllerServices): AuthenticationServices => services.logins;

type QuorumResponse = (
  services: ControllerServices,
  key: number,
  version: number,
  body: Uint8Array,
  identity: Identity,
) => Promise<Uint8Array | null>;

/** An API that the quorum handles directly from the request's bytes. */
function quorumApi(key: number, responseOf: QuorumResponse): Api<ControllerServices> {
  const handler = forwarded<ControllerServices>((request, onResponse, { services, responses }) => {
    const { version, access } = request;
    const response =
      quorumError(access, key, version) ??
      responseOf(services, key, version, bodyOf(request).slice(), request.identity);
    response.then(onResponse, (error: unknown) => responses.fail(request, error));
  });
  return { key, authorize: inHandler(needs(quorumOperation(key), 'Cluster')), handler };
}

/** Changes the voters of the metadata quorum. */
const changeVoters: QuorumResponse = ({ quorum, events }, key, version, body, identity) =>
  changeVotersApi(quorum.voterChanges, key, version, body, (change) => events?.changed(identity, [change]));

/**
 * Every API of the controller listeners, in its stable versions. An API that is not listed here is neither served nor
 * advertised.
 */
export const controllerApis: readonly Api<ControllerServices>[] = [
  ...decidedApis.map(({ key, authorize }) => ({
    key,
    authorize: inHandler(...authorize.needs, ...(key === apiKey.IncrementalAlterConfigs ? [forLoggers] : [])),
    handler: toController,
  })),
  { key: apiKey.Fetch, authorize: clusterAction, handler: decoded(fromReplica(serveFetch)) },
  { key: apiKey.SaslHandshake, authorize: nothing, handler: decoded(withServices(logins, handleSaslHandshake)) },
  { key: apiKey.ApiVersions, authorize: nothing, handler: apiVersions(clusterOf) },
  {
    key: apiKey.DescribeConfigs,
    authorize: mayDescribeConfigs,
    handler: decoded(withServices(committedConfigSources, handleDescribeConfigs)),
  },
  {
    key: apiKey.DescribeAcls,
    authorize: mayDescribeAcls,
    handler: decoded(handleDescribeAcls('controller')),
  },
  { key: apiKey.SaslAuthenticate, authorize: nothing, handler: decoded(withServices(logins, handleSaslAuthenticate)) },
  {
    key: apiKey.DescribeDelegationToken,
    authorize: mayDescribeTokens,
    handler: decoded(withServices(({ tokens }) => tokens, handleDescribeDelegationToken)),
  },
  {
    key: apiKey.DescribeUserScramCredentials,
    authorize: mayDescribeScramCredentials,
    handler: decoded(withServices(({ tokens }) => tokens.credentials, handleDescribeUserScramCredentials)),
  },
  { key: apiKey.Vote, authorize: clusterAction, handler: decoded(fromReplica(serveVote)) },
  { key: apiKey.BeginQuorumEpoch, authorize: clusterAction, handler: decoded(fromReplica(serveBeginEpoch)) },
  { key: apiKey.EndQuorumEpoch, authorize: clusterAction, handler: decoded(fromReplica(serveEndEpoch)) },
  quorumApi(apiKey.DescribeQuorum, ({ log, image }, _key, version, body) =>
    describeQuorumApi(log, version, body, () => image.committed.controllerProperties()),
  ),
  { key: apiKey.Envelope, authorize: inHandler(needs('ClusterAction', 'Cluster')), handler: envelopeHandler },
  { key: apiKey.FetchSnapshot, authorize: clusterAction, handler: decoded(fromReplica(serveFetchSnapshot)) },
  {
    key: apiKey.DescribeCluster,
    authorize: alterCluster,
    handler: decoded(withServices(controllerView, handleDescribeControllers)),
  },
  quorumApi(apiKey.AddRaftVoter, changeVoters),
  quorumApi(apiKey.RemoveRaftVoter, changeVoters),
  { key: apiKey.UpdateRaftVoter, authorize: clusterAction, handler: decoded(fromReplica(serveUpdateVoter)) },
];

export function controllerHandlers(services: ControllerServices, metrics: Metrics, clock: Clock): ApiHandler[] {
  return handlersOf(
    controllerApis,
    requireApiRow,
    services,
    {
      fail(request, error) {
        if (isTooLong(error)) return request.exchange.abort(`the response cannot be encoded: ${error.message}`);
        services.logger.error({ err: error, api: request.api.name }, 'a request to the controller failed unexpectedly');
        request.exchange.abort('a request failed unexpectedly');
      },
      responds: ({ api }, part) => metrics.countErrorsIn(api.key, part),
      longResponses: new LongResponses((next) => clock.schedule(0, next)),
    },
    { topicName: (id) => services.image.committed.topics.get(id)?.name, refused: rejectedNodeLogger(services.logger) },
  );
}

function requireApiRow(key: number): ApiRow {
  const found = apiRow(key);
  if (found === undefined) throw new Error(`there is no api with key ${key}`);
  return { ...found, minVersion: found.stableMinVersion, maxVersion: found.stableMaxVersion };
}

function bodyOf({ exchange, bodyStart }: Request): Uint8Array {
  return exchange.bytes.subarray(bodyStart, exchange.end);
}

function controllerView({ clusterId, log, image, config }: ControllerServices): ControllerView {
  const controllers = [...image.committed.controllers.values()].map(({ id, endpoints }) => ({ id, endpoints }));
  if (!controllers.some(({ id }) => id === config.nodeId)) {
    const own = config.advertisedControllerListeners.map(({ listener, host, port }) => ({
      name: listener,
      host,
      port,
    }));
    controllers.push({ id: config.nodeId, endpoints: own.map((one) => ({ ...one, securityProtocol: 0 })) });
  }
  controllers.sort((a, b) => a.id - b.id);
  return { clusterId, leaderId: log.leaderId(), controllers };
}

type Serve<Req, Res> = (
  services: RaftServices,
  request: Req,
  by: RequestOrigin,
  respond: RespondToRaftRequest<Res>,
) => void;

/** Serves requests that replicas of the metadata log send each other. */
function fromReplica<Req, Res>(serve: Serve<Req, Res>): Handle<Req, Res, ControllerServices> {
  return (request, { version, identity }, { quorum }, respond) =>
    serve(quorum, request, { version, listenerName: identity.listenerName }, respond);
}

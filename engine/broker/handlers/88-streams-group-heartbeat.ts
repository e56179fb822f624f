import { internalTopics } from '../../metadata/image/states.ts';
import { topicNameProblem } from '../../metadata/topic-names.ts';
import { errorCode } from '../../protocol/errors.ts';
import { statusCode, topicsOf } from '../../protocol/streams-calls.ts';
import { callerOf, callGroup } from '../ask-groups.ts';
import { servesStreamsGroups } from '../group-protocols.ts';
import type { HandlerOf } from '../handler.ts';
import { createStreamsTopics } from '../streams-topics.ts';

/**
 * StreamsGroupHeartbeat, versions 0 and 1: the request by which the threads of a Kafka Streams application (KIP-1071)
 * join, get tasks and leave. The broker creates the topology's internal topics. From version 1 a member may be asked for
 * a description of its topology, and reports when a warm-up task has caught up.
 */
export const handleStreamsGroupHeartbeat: HandlerOf<'StreamsGroupHeartbeat'> = (
  request,
  context,
  services,
  respond,
) => {
  if (!servesStreamsGroups(services)) {
    respond({ errorCode: errorCode.UNSUPPORTED_VERSION });
    return;
  }
  const errorMessage = topicNamesError(topicsOf(request.topology?.subtopologies));
  if (errorMessage !== null) {
    respond({ errorCode: errorCode.STREAMS_INVALID_TOPOLOGY, errorMessage });
    return;
  }
  const caller = callerOf(context);
  callGroup(services, context, request.groupId, { api: 'streamsHeartbeat', request, caller }, (code, reply) => {
    const { response = { errorCode: code }, missing = [] } = reply ?? {};
    if (missing.length === 0) return respond(response);
    const trouble = createStreamsTopics(services, context, missing, 2 * response.heartbeatIntervalMs!);
    const status = response.status!.map((each) =>
      each.statusCode === statusCode.missingInternalTopics
        ? { ...each, statusDetail: truncate(each.statusDetail + trouble) }
        : each,
    );
    respond({ ...response, status });
  });
};

/** A message that lists a client's topics must still fit in a response. */
const maxMessageLength = 8000;
const truncate = (text: string): string => text.slice(0, maxMessageLength);

function topicNamesError(names: readonly string[]): string | null {
  const reserved = names.filter((name) => internalTopics.has(name));
  if (reserved.length > 0)
    return `Use of Kafka internal topics ${reserved.join(',')} in a Kafka Streams topology is prohibited.`;
  const invalid = names.filter((name) => topicNameProblem(name) !== null);
  return invalid.length === 0 ? null : `Topic names ${truncate(invalid.join(','))} are not valid topic names.`;
}

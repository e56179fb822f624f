import type { GroupKind } from '../group-kind.ts';
import { describeStreamsGroups } from './describe.ts';
import { updateDescription } from './descriptions.ts';
import { streamsHeartbeat } from './heartbeat.ts';
import { streamsCodecs } from './records.ts';
import { ServedStreamsGroup } from './served-streams-group.ts';
import { tasksAssigned } from './targets.ts';

/** Streams groups (KIP-1071): the coordinator assigns the tasks of a Kafka Streams application. */
export const streamsKind: GroupKind = {
  type: 'streams',
  codecs: streamsCodecs,
  create: ({ usage }, groupId) => new ServedStreamsGroup(groupId, usage),
  calls: {
    streamsHeartbeat,
    streamsDescribe: describeStreamsGroups,
    streamsDescription: updateDescription,
    tasksAssigned,
  },
};

import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ListedGroup } from '../../protocol/generated/list-groups-response.js';
import type { Init } from '../../protocol/types.ts';
import { callPartition, groupPartitionCount } from '../ask-groups.ts';
import type { HandlerOf } from '../handler.ts';

/**
 * ListGroups, versions 0 to 5: the groups that this broker coordinates, filtered by state from version 4, and by type
 * from 5.
 */
export const handleListGroups: HandlerOf<'ListGroups'> = (request, context, services, respond) => {
  const { statesFilter, typesFilter } = request;
  const groups: Init<ListedGroup>[] = [];
  const count = groupPartitionCount(services);
  let failure = 0;
  const one = countdown(count, () => respond(failure === 0 ? { groups } : { errorCode: failure }));
  for (let partition = 0; partition < count; partition++) {
    callPartition(services, context, partition, { api: 'listGroups', statesFilter, typesFilter }, (code, reply) => {
      for (const group of reply ?? []) groups.push(group);
      // NOT_COORDINATOR only means that another broker coordinates this partition's groups.
      if (code !== errorCode.NOT_COORDINATOR) failure ||= code;
      one();
    });
  }
};

import type { HandlerOf } from '../handler.ts';

/** DescribeLoad: the traffic counters of all shards. The response lists no log directories. */
export const handleDescribeLoad: HandlerOf<'DescribeLogDirs'> = (request, _context, { monitoring }, respond) => {
  if (monitoring === undefined) respond({});
  else monitoring.load(request.describeLoad!.includeGroups, (load) => respond({ load }));
};

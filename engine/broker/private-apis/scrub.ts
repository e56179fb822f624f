import { errorCode } from '../../protocol/errors.ts';
import type { HandlerOf } from '../handler.ts';

/** DescribeScrub and AlterScrub. Both respond with the state of the scrubber, and list no log directories. */
export const handleScrub: HandlerOf<'DescribeLogDirs'> = ({ alterScrub = {} }, _context, services, respond) =>
  services.askScrubber(alterScrub, (scrub) =>
    respond(scrub ? { scrub } : { errorCode: errorCode.REPLICA_NOT_AVAILABLE }),
  );

export const handleFetchStray: HandlerOf<'OffsetForLeaderEpoch'> = ({ fetchStray }, _context, services, respond) =>
  services.askStrayLogs(fetchStray!, (response) =>
    respond({ strayBatches: response ?? { errorCode: errorCode.REPLICA_NOT_AVAILABLE } }),
  );

export const handleDescribeStrayLogs: HandlerOf<'DescribeLogDirs'> = (request, _context, services, respond) =>
  services.describeStrayLogs(request.describeStrayLogs!, (strayLogs) =>
    respond(strayLogs ? { strayLogs } : { errorCode: errorCode.REPLICA_NOT_AVAILABLE }),
  );

import type { HandlerOf } from '../handler.ts';

/** DescribeTierStatus: the state of this broker's tiered storage. The response lists no log directories. */
export const handleDescribeTierStatus: HandlerOf<'DescribeLogDirs'> = (_request, _context, { monitoring }, respond) => {
  if (monitoring === undefined) respond({});
  else monitoring.tierStatus((status) => respond({ tierStatus: status ?? undefined }));
};

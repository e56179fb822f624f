import type { HandlerOf } from '../handler.ts';
import { changeShareOffsets } from '../share/change-offsets.ts';

/**
 * AlterShareGroupOffsets, version 0: sets the start offsets of an empty share group, creating it if necessary. This
 * resets the delivery and acknowledgement state of those partitions.
 */
export const handleAlterShareGroupOffsets: HandlerOf<'AlterShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => changeShareOffsets(services, context, { api: 'alterShareOffsets', request }, respond);

import type { HandlerOf } from '../handler.ts';
import { changeShareOffsets } from '../share/change-offsets.ts';

/**
 * AlterShareGroupOffsets, version 0: sets the start offsets of a share group without members, and creates the group.
 * All that was delivered or acknowledged in these partitions is forgotten.
 */
export const handleAlterShareGroupOffsets: HandlerOf<'AlterShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => changeShareOffsets(services, context, { api: 'alterShareOffsets', request }, respond);

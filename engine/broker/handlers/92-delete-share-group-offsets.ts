import type { HandlerOf } from '../handler.ts';
import { changeShareOffsets } from '../share/change-offsets.ts';

/**
 * DeleteShareGroupOffsets, version 0: deletes the state of a share group without members in whole topics.
 */
export const handleDeleteShareGroupOffsets: HandlerOf<'DeleteShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => changeShareOffsets(services, context, { api: 'deleteShareOffsets', request }, respond);

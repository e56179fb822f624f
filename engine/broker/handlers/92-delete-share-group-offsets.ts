import type { HandlerOf } from '../handler.ts';
import { changeShareOffsets } from '../share/change-offsets.ts';

/** DeleteShareGroupOffsets, version 0: deletes an empty share group's state for entire topics. */
export const handleDeleteShareGroupOffsets: HandlerOf<'DeleteShareGroupOffsets'> = (
  request,
  context,
  services,
  respond,
) => changeShareOffsets(services, context, { api: 'deleteShareOffsets', request }, respond);

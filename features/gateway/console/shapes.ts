import { HttpError } from '../../common/http-error.ts';
import { integer, listOf, object, type Shape, text } from '../http/shapes.ts';

/** A partition number or broker ID. */
export const index = integer(0, 2 ** 31 - 1);

/** A list of per-partition offsets, as shown in a preview. */
export const offsetsByPartition = listOf(object({ partition: integer(0), offset: integer(0) }), 1);

export const filledText: Shape<string> = {
  schema: { type: 'string', minLength: 1 },
  read: (value, name) => {
    const found = text.read(value, name);
    if (found === '') throw new HttpError(422, `${name} is required`);
    return found;
  },
};

import { HttpError } from '../http/http-error.ts';
import { listOf, object, type Shape, text, whole } from '../http/shapes.ts';

/** A partition number or broker ID. */
export const index = whole(0, 2 ** 31 - 1);

/** Partitions with an offset each, as a plan shows them before it is carried out. */
export const offsetsByPartition = listOf(object({ partition: whole(0), offset: whole(0) }), 1);

export const filledText: Shape<string> = {
  schema: { type: 'string', minLength: 1 },
  read: (value, name) => {
    const found = text.read(value, name);
    if (found === '') throw new HttpError(422, `${name} is required`);
    return found;
  },
};

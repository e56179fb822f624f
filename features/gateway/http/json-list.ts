import { EventLoopYielder } from './event-loop-yielder.ts';
import { writeJson } from './json-text.ts';

const partLength = 64 * 1024;

/** Streams a potentially long JSON array. */
export async function* jsonList<Item>(
  items: readonly Item[],
  describe: (item: Item) => unknown,
): AsyncGenerator<Uint8Array, void, void> {
  const breaks = new EventLoopYielder();
  let text = '[';
  for (const [index, item] of items.entries()) {
    text += `${index === 0 ? '' : ','}${writeJson(await describe(item))}`;
    if (text.length >= partLength) {
      yield Buffer.from(text);
      text = '';
    }
    await breaks.take();
  }
  yield Buffer.from(`${text}]`);
}

/**
 * Streams an object whose last field is a long array. `chunks` produces the items on demand. Rejects if the first chunk
 * fails.
 */
export async function jsonWithList(
  head: object,
  name: string,
  chunks: AsyncGenerator<readonly object[], void, void>,
): Promise<AsyncGenerator<Uint8Array, void, void>> {
  const first = await chunks.next();
  const begin = `${writeJson(head).slice(0, -1)},${writeJson(name)}:[`;
  return (async function* () {
    let separator = '';
    yield Buffer.from(begin);
    for (let chunk = first; chunk.done !== true; chunk = await chunks.next()) {
      if (chunk.value.length === 0) continue;
      yield Buffer.from(separator + chunk.value.map((item) => writeJson(item)).join(','));
      separator = ',';
    }
    yield Buffer.from(']}');
  })();
}

import { CachedList } from '../protocol/cached-list.ts';

/** Visits every field `errorCode` of a response, at every level. */
export function eachErrorCode(message: object, visit: (code: number) => void): void {
  if (message instanceof CachedList) {
    for (let index = 0; index < message.length; index++) visit(message[index].errorCode);
    return;
  }
  if (Array.isArray(message)) {
    if (typeof message[0] === 'number') return;
    for (let index = 0; index < message.length; index++) {
      if (isMessage(message[index])) eachErrorCode(message[index], visit);
    }
    return;
  }
  // Object.entries would make a list for each of a million partitions, which costs more than the response itself.
  for (const name in message) {
    const value: unknown = message[name as keyof typeof message];
    if (name === 'errorCode' && typeof value === 'number') visit(value);
    else if (isMessage(value)) eachErrorCode(value, visit);
  }
}

export function hasErrorCode(message: object, wanted: number): boolean {
  let found = false;
  eachErrorCode(message, (code) => {
    found ||= code === wanted;
  });
  return found;
}

function isMessage(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}

import { decidedApis, loadCall } from '#engine/controller/api-calls.ts';
import { apiTable, privateApiTable } from '#engine/protocol/api-table.ts';
import type { MessageCodec } from '#engine/protocol/types.ts';

interface Codecs {
  readonly request: MessageCodec;
  readonly response: MessageCodec;
}

const loaded = new Map<number, Codecs>();

/** Load all codecs up front, because imports use the real disk, which runs outside simulated time. */
for (const row of [...apiTable, ...privateApiTable]) {
  const [request, response] = await Promise.all([row.loadRequest(), row.loadResponse()]);
  loaded.set(row.key, { request, response });
}
for (const { key } of decidedApis) await loadCall(key);

export function codecsOf(apiKey: number): Codecs {
  const codecs = loaded.get(apiKey);
  if (codecs === undefined) throw new Error(`no codecs of api ${apiKey}`);
  return codecs;
}

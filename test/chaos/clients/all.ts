import { java } from './java.ts';
import { kafkaJs } from './kafkajs.ts';
import { kcat } from './kcat.ts';
import type { Library } from './library.ts';

/** The client libraries that a run can use in addition to the harness's own clients. */
export const libraries = { java, kcat, kafkajs: kafkaJs } satisfies Record<string, Library>;

export type LibraryName = keyof typeof libraries;

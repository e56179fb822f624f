import { isObject, type JsonSchema } from './node.ts';

/** The differences between JSON Schema drafts. */
export interface Draft {
  readonly year: 2013 | 2017 | 2018 | 2019 | 2020;
  /** The keyword that holds a schema's URI. */
  readonly idName: '$id' | 'id';
  /** Whether `$ref` overrides its sibling keywords. */
  readonly isRefAlone: boolean;
}

/** Drafts by `$schema`. A missing or unknown value means draft 7. */
const drafts: readonly (readonly [address: RegExp, draft: Draft])[] = [
  [/draft-04|json-schema\.org\/schema#?$/, { year: 2013, idName: 'id', isRefAlone: true }],
  [/draft-06/, { year: 2017, idName: '$id', isRefAlone: true }],
  [/2019-09/, { year: 2019, idName: '$id', isRefAlone: false }],
  [/2020-12/, { year: 2020, idName: '$id', isRefAlone: false }],
  [/(?:)/, { year: 2018, idName: '$id', isRefAlone: true }],
];

export function draftOf(schema: JsonSchema): Draft {
  const address = isObject(schema) && typeof schema.$schema === 'string' ? schema.$schema : '';
  return drafts.find(([pattern]) => pattern.test(address))![1];
}

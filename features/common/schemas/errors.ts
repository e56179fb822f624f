import { HttpError } from '../http-error.ts';

/** The registry's errors, with the codes and messages that clients expect. */
export const refused = {
  subjectNotFound: (subject: string) => new HttpError(40401, `Subject '${subject}' not found.`),
  versionNotFound: (version: number | string) =>
    new HttpError(40402, `Version ${version === 'latest' ? -1 : version} not found.`),
  schemaNotFound: (id?: number | string) =>
    new HttpError(40403, id === undefined ? 'Schema not found' : `Schema ${id} not found`),
  subjectDeleted: (subject: string) =>
    new HttpError(40404, `Subject '${subject}' was soft deleted. Set permanent=true to delete permanently`),
  subjectNotDeleted: (subject: string) =>
    new HttpError(40405, `Subject '${subject}' was not deleted first before being permanently deleted`),
  versionDeleted: (subject: string, version: number) =>
    new HttpError(
      40406,
      `Subject '${subject}' Version ${version} was soft deleted. Set permanent=true to delete permanently`,
    ),
  versionNotDeleted: (subject: string, version: number) =>
    new HttpError(
      40407,
      `Subject '${subject}' Version ${version} was not deleted first before being permanently deleted`,
    ),
  noConfig: (subject: string) =>
    new HttpError(40408, `Subject '${subject}' does not have subject-level compatibility configured`),
  noMode: (subject: string) => new HttpError(40409, `Subject '${subject}' does not have subject-level mode configured`),
  incompatible: (subject: string, reasons: readonly string[]) =>
    new HttpError(
      409,
      `Schema being registered is incompatible with an earlier schema for subject "${subject}", details: [${reasons.join(', ')}]`,
    ),
  invalidSchema: (reason: string) => new HttpError(42201, `Invalid schema: ${reason}`),
  invalidVersion: (version: string) =>
    new HttpError(
      42202,
      `The specified version '${version}' is not a valid version id. Allowed values are between [1, 2^31-1] and the string "latest"`,
    ),
  invalidLevel: (levels: readonly string[]) =>
    new HttpError(42203, `Invalid compatibility level. Valid values are ${listText(levels)}`),
  invalidPolicy: (policies: readonly string[]) =>
    new HttpError(42203, `Invalid compatibility policy. Valid values are ${listText(policies)}`),
  invalidMode: (modes: readonly string[]) => new HttpError(42204, `Invalid mode. Valid values are ${modes.join(', ')}`),
  forwardNotGlobal: () => new HttpError(42204, 'Forward mode only supported on global level'),
  notPermitted: (reason: string) => new HttpError(42205, reason),
  isReferenced: (subject: string, version: number) =>
    new HttpError(
      42206,
      `One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=${subject},version=${version}}.`,
    ),
  invalidSubject: (subject: string) => new HttpError(42208, `The specified subject '${subject}' is not a valid.`),
  tooLarge: (bytes: number) => new HttpError(42209, `The schema is longer than ${bytes} bytes.`),
  invalidRules: (reason: string) => new HttpError(42210, reason),
  contextNotEmpty: (context: string) => new HttpError(42211, `The specified context '${context}' is not empty.`),
};

function listText(values: readonly string[]): string {
  return values.map((each) => each.toLowerCase()).join(', ');
}

/** Whether a schema was refused because it breaks a rule. */
export function isInvalid(error: unknown): error is HttpError {
  return error instanceof HttpError && error.code === refused.invalidSchema('').code;
}

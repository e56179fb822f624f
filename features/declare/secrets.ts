import { CommandError } from '../common/command-error.ts';
import { type Field, readWholeValue } from './field.ts';

/** A value stored outside the declaring file. It is read on demand and never printed. */
export interface Secret {
  /** `readFile` is for a format with comments, whose parser refuses what is not UTF-8. Throws CommandError. */
  read(readFile?: (path: string) => string): string;
}

/** Reads `{env: NAME}` or `{file: PATH}`. */
export function secretOf(field: Field): Secret {
  const form = 'must be {env: NAME} or {file: PATH}, so that the secret stays out of this file';
  if (!field.isMap || field.entries().size !== 1) field.refuse(form);
  const { env, file } = field.only('env', 'file');
  if (env.isAbsent) return secretInFile(file.path());
  const name = env.text();
  return { read: () => process.env[name] || field.refuse(`needs the variable ${name}, which is not set`) };
}

export function secretInFile(path: string): Secret {
  return {
    read: (readFile = readWholeValue) => {
      const whole = readFile(path);
      // The newline and the blank lines that editors leave at the end are not part of the secret, but a space may be.
      const end = whole.indexOf('\n', whole.trimEnd().length);
      const text = end < 0 ? whole : whole.slice(0, end);
      if (text === '') throw new CommandError(`${path} is empty, and should hold a secret`);
      return text;
    },
  };
}

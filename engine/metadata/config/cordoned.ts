import type { ConfigValues } from './values.ts';

/** Whether a log directory is listed in cordoned.log.dirs, where `*` means all. */
export function isCordoned(values: ConfigValues, path: string): boolean {
  const cordoned = values.list('cordoned.log.dirs');
  return cordoned.includes('*') || cordoned.includes(path);
}

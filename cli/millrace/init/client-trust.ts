/** Replaces the CAs in the settings of clients. Everything here throws CommandError. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { readJsonFile, withFileErrors } from '../secret-files.ts';
import { readCertificates } from './authority.ts';
import { editedFile, type FileText } from './folder-edits.ts';
import { nodeFiles } from './names.ts';

/**
 * The new contents of a folder from `millrace app add`.
 *
 * @param known the cluster's present CAs, which tell its applications from those of another cluster.
 */
export function clientTrustFiles(folder: string, trusted: string, known: readonly string[]): FileText[] {
  const trustStore = join(folder, nodeFiles.trustStore);
  if (!readCertificates(trustStore).some((each) => known.includes(String(each)))) {
    throw new CommandError(
      `${trustStore} has no CA of this cluster. If it belongs here, copy the administrator's ${nodeFiles.trustStore} over it first.`,
    );
  }
  const paths = withFileErrors(`Cannot read ${folder}`, () => readdirSync(folder)).map((name) => join(folder, name));
  return [
    ...paths.filter((path) => path.endsWith('.properties')).flatMap((path) => inlineTrust(path, trusted)),
    ...paths.filter((path) => path.endsWith('.json')).flatMap((path) => jsonTrust(path, trusted)),
    [trustStore, trusted],
  ];
}

const isTrustKey = (key: string): boolean => key.endsWith('ssl.truststore.certificates');

/** The new contents of a properties file, if it has an inline truststore. */
export function inlineTrust(path: string, trusted: string): FileText[] {
  const keys = [...readPropertiesAsWritten(path).keys()].filter(isTrustKey);
  return keys.length === 0 ? [] : [editedFile(path, () => Object.fromEntries(keys.map((key) => [key, trusted])))];
}

function jsonTrust(path: string, trusted: string): FileText[] {
  let hasTrust = false;
  const replaced = (key: string, value: unknown): unknown => {
    if (key !== 'ca' && !isTrustKey(key)) return value;
    hasTrust = true;
    return Array.isArray(value) ? [trusted] : trusted;
  };
  const text = JSON.stringify(readJsonFile(path), replaced, 2);
  return hasTrust ? [[path, `${text}\n`]] : [];
}

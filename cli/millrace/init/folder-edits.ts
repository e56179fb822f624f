/** Changes to the files that `millrace init` has written, which keep the operator's own edits. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '#features/common/command-error.ts';
import { readPropertiesAsWritten } from '#features/common/properties-file.ts';
import { editProperties, type PropertyEdits } from '#features/common/text/properties-text.ts';
import { readTextFile, replaceFile } from '../secret-files.ts';
import { adminFiles, adminFolder, folderOf, nodeFiles } from './names.ts';
import type { PlannedNode } from './plan.ts';

/** A command computes all of these before it writes one, so that bad input changes nothing. */
export type FileText = readonly [path: string, text: string];

export function nodePath(directory: string, { host }: PlannedNode, file: keyof typeof nodeFiles): string {
  return join(directory, folderOf(host), nodeFiles[file]);
}

export function adminPath(directory: string, file: keyof typeof adminFiles): string {
  return join(directory, adminFolder, adminFiles[file]);
}

/** A node's folder may have been moved to its host. Throws CommandError. */
export function existingNodePath(directory: string, node: PlannedNode, file: keyof typeof nodeFiles): string {
  const path = nodePath(directory, node, file);
  if (existsSync(path)) return path;
  throw new CommandError(
    `${path} is missing. Copy it from ${node.host}, or run \`millrace init --remove ${node.host}\` if that node has left.`,
  );
}

/** Throws CommandError. */
export function editedFile(path: string, editsOf: (present: ReadonlyMap<string, string>) => PropertyEdits): FileText {
  const edits = editsOf(readPropertiesAsWritten(path));
  return [path, editProperties(new TextDecoder().decode(readFileSync(path)), edits)];
}

/** Writes in order, and leaves unchanged files alone. Throws CommandError. */
export function writeFiles(files: readonly FileText[]): void {
  for (const [path, text] of files) if (!existsSync(path) || readTextFile(path) !== text) replaceFile(path, text);
}

/** The options of `millrace cluster`. */
import { resolve } from 'node:path';
import { PropertiesError, parseOverride } from '#engine/metadata/config/properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { ClusterShape } from '#features/common/local-cluster/layout.ts';

/** The raw command-line flags. */
export interface ClusterFlags {
  readonly nodes?: number;
  readonly controllers?: number;
  readonly dir?: string;
  readonly basePort?: number;
  readonly override?: readonly string[];
  readonly clean?: true;
}

export interface ClusterArguments {
  readonly directory: string;
  readonly clean: boolean;
  readonly overrides: readonly (readonly [string, string])[];
  /** The shape fields given on the command line. An existing cluster keeps its values for the rest. */
  readonly asked: Partial<ClusterShape>;
}

/** Throws CommandError. */
export function clusterOptions(flags: ClusterFlags, defaultDirectory: string): ClusterArguments {
  const { nodes, controllers, basePort, dir = defaultDirectory, override = [], clean = false } = flags;
  return {
    directory: resolve(dir),
    clean,
    overrides: override.map(readOverride),
    asked: {
      ...(nodes === undefined ? {} : { brokers: nodes }),
      ...(controllers === undefined ? {} : { controllers }),
      ...(basePort === undefined ? {} : { basePort }),
    },
  };
}

function readOverride(text: string): readonly [string, string] {
  try {
    return parseOverride(text);
  } catch (error) {
    throw error instanceof PropertiesError ? new CommandError(error.message) : error;
  }
}

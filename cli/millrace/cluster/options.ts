/** The options of `millrace cluster`. */
import { resolve } from 'node:path';
import { PropertiesError, parseOverride } from '#engine/metadata/config/properties.ts';
import { CommandError } from '../../kit/command-error.ts';
import type { ClusterShape } from './layout.ts';

/** As they are typed. */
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
  /** The parts of the shape that the command line gives; an existing cluster keeps its own for the others. */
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

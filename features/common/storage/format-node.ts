import { readBrokerConfig } from '../properties-file.ts';
import { format, type RunAs } from './format.ts';
import { type FormatFlags, planFormat } from './format-plan.ts';

export const formatDefaults: Omit<FormatFlags, 'clusterId'> = {
  scram: [],
  release: undefined,
  features: [],
  standalone: false,
  noInitialControllers: false,
  initialControllers: undefined,
};

/** Formats those directories of a node that are not formatted yet. Throws CommandError. */
export async function formatNode(
  file: string,
  clusterId: string,
  options: Partial<FormatFlags>,
  runAs?: RunAs,
): Promise<void> {
  const config = readBrokerConfig(file);
  await format(config, planFormat(config, { ...formatDefaults, ...options, clusterId }), true, () => {}, runAs);
}

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { CommandError } from '#features/common/command-error.ts';
import type { Context } from '../context.ts';
import { rulesFile } from '../dashboards/alerts.ts';
import { dashboardFile } from '../dashboards/dashboard.ts';

export function addDashboards(program: Command, context: Context): void {
  program
    .command('dashboards')
    .description('write Prometheus alert rules and a Grafana dashboard')
    .requiredOption('--out <directory>', 'the output directory; existing files are overwritten')
    .action(({ out }: { readonly out: string }) => {
      const files = [
        ['millrace-alerts.yml', rulesFile(), 'add it to rule_files in Prometheus'],
        ['millrace-dashboard.json', dashboardFile(), 'import it in Grafana'],
      ] as const;
      for (const [name, text, use] of files) {
        try {
          mkdirSync(out, { recursive: true });
          writeFileSync(join(out, name), text);
        } catch (error) {
          throw new CommandError(`Cannot write ${join(out, name)}: ${(error as Error).message}`);
        }
        context.say(`wrote ${join(out, name)}: ${use}`);
      }
    });
}

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { CommandError } from '../../kit/command-error.ts';
import type { Context } from '../context.ts';
import { rulesFile } from '../dashboards/alerts.ts';
import { dashboardFile } from '../dashboards/dashboard.ts';

export function addDashboards(program: Command, context: Context): void {
  program
    .command('dashboards')
    .description('writes alert rules for Prometheus and a dashboard for Grafana')
    .requiredOption('--out <directory>', 'where the two files go; those of an earlier call are replaced')
    .action(({ out }: { readonly out: string }) => {
      const files = [
        ['millrace-alerts.yml', rulesFile(), 'name it in rule_files of Prometheus'],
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

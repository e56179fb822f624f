/** Labels the machines behind a table, so that each row can name its hardware with one letter. */
import { machineOf, type Run } from './runs.ts';

export class Machines {
  private readonly names: readonly string[];

  constructor(runs: readonly Run[]) {
    this.names = [...new Set(runs.map(machineOf))];
  }

  /** The machine's letter, with a dagger if the run was noisy. */
  cell(run: Run): string {
    return `${letter(this.names.indexOf(machineOf(run)))}${(run.doubts ?? []).length > 0 ? ' †' : ''}`;
  }

  legend(): string {
    const lines = this.names.map((name, index) => `- ${letter(index)}: ${name}.`);
    return [...lines, '- †: The host was busy or the rounds were unsteady.'].join('\n');
  }
}

function letter(index: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + index);
}

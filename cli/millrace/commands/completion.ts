import type { Command, Option } from 'commander';
import type { Context } from '../context.ts';

const shells = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof shells)[number];

/** The completions after a sequence of command words. */
interface Step {
  /** Separated by spaces; empty for the first word. */
  readonly after: string;
  readonly words: readonly string[];
}

export function addCompletion(program: Command, context: Context): void {
  program
    .command('completion')
    .configureHelp({ showGlobalOptions: false })
    .description('print a shell completion script')
    .argument('<shell>', 'bash, zsh or fish')
    .action((shell: string) => {
      const known = shells.find((each) => each === shell);
      if (known === undefined)
        program.error(`error: there is no completion for "${shell}": bash, zsh or fish is expected`);
      context.say(scripts[known!](stepsOf(program)));
    });
}

function stepsOf(program: Command): Step[] {
  const common = longNames(program);
  const steps: Step[] = [];
  const visit = (command: Command, path: readonly string[]): void => {
    const own = path.length === 0 ? [] : longNames(command);
    const words = [...command.commands.map((each) => each.name()), ...own, ...common, '--help'];
    steps.push({ after: path.join(' '), words: [...new Set(words)] });
    for (const each of command.commands) visit(each, [...path, each.name()]);
  };
  visit(program, []);
  return steps;
}

function longNames(command: Command): string[] {
  return command.options.flatMap((option: Option) => (option.hidden ? [] : (option.long ?? [])));
}

function bash(steps: readonly Step[]): string {
  const cases = steps.map(({ after, words }) => `    '${after}') words='${words.join(' ')}' ;;`);
  return `_millrace() {
  local word path='' words=''
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$word" in -*) ;; *) path="\${path:+$path }$word" ;; esac
  done
  while :; do
    case "$path" in
${cases.map((line) => `  ${line}`).join('\n')}
    esac
    if [ -n "$words" ] || [ -z "$path" ]; then break; fi
    case "$path" in *' '*) path="\${path% *}" ;; *) path='' ;; esac
  done
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
  if [ \${#COMPREPLY[@]} -eq 0 ]; then COMPREPLY=($(compgen -f -- "\${COMP_WORDS[COMP_CWORD]}")); fi
}
complete -F _millrace millrace`;
}

/** zsh reuses the bash completion. */
function zsh(steps: readonly Step[]): string {
  return `autoload -U +X bashcompinit && bashcompinit\n${bash(steps)}`;
}

function fish(steps: readonly Step[]): string {
  const lines = steps.flatMap(({ after, words }) => {
    const path = after === '' ? [] : after.split(' ');
    const condition =
      path.length === 0
        ? '__fish_use_subcommand'
        : path.map((word) => `__fish_seen_subcommand_from ${word}`).join('; and ');
    const names = words.filter((word) => !word.startsWith('-'));
    const flags = words.filter((word) => word.startsWith('--'));
    return [
      ...(names.length === 0 ? [] : [`complete -c millrace -n '${condition}' -f -a '${names.join(' ')}'`]),
      ...flags.map((flag) => `complete -c millrace -n '${condition}' -l '${flag.slice(2)}'`),
    ];
  });
  return lines.join('\n');
}

const scripts: Readonly<Record<Shell, (steps: readonly Step[]) => string>> = { bash, zsh, fish };

// `skep completion`: prints the shell scripts that call `skep complete`.
import type { Command } from 'commander';
import { usageError } from '../cli-error.ts';
import { type CliRuntime, formatExamples } from '../command.ts';

const shells = ['bash', 'zsh', 'fish'];

/**
 * A fallback for the one function that the bash script needs from the bash-completion package, which may not
 * be loaded.
 */
const bashCompletionFallback = `declare -F _get_comp_words_by_ref > /dev/null || _get_comp_words_by_ref() {
    cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD - 1]}
    words=("\${COMP_WORDS[@]}") cword=$COMP_CWORD
}
`;

export const addCompletion = (_: CliRuntime, program: Command): void => {
  program
    .command('completion <shell>')
    .summary('Print the completion script for bash, zsh or fish')
    .description('Print the completion script for bash, zsh or fish')
    .addHelpText(
      'after',
      formatExamples([
        'completion bash > /etc/bash_completion.d/skep',
        'completion zsh > ~/.zsh/completions/_skep',
        'completion fish > ~/.config/fish/completions/skep.fish',
      ]),
    )
    .action(async (shell: string) => {
      if (!shells.includes(shell)) throw usageError(`Unknown shell '${shell}'; use bash, zsh or fish.`);
      const { default: tab } = await import('@bomb.sh/tab');
      if (shell === 'bash') process.stdout.write(bashCompletionFallback);
      tab.setup('skep', 'skep', shell);
      // The script leaves file names to bash, which completes them only with this option.
      if (shell === 'bash') process.stdout.write('compopt -o default skep\n');
    });
};

// The `skep stack` commands that print stack files, and the options that name such files.
import type { Command } from 'commander';
import { type CliRuntime, repeatableOption, repeatableParsedOption } from '../command.ts';

export type FileOptions = { composeFile?: string[][]; variablesFile?: string[] };

export const addFileOption = (command: Command): Command =>
  command
    .addOption(
      repeatableParsedOption(
        '-c, --compose-file <file,…>',
        'stack file; may be repeated; - reads standard input',
        (text) => text.split(','),
      ),
    )
    .addOption(
      repeatableOption(
        '--variables-file <file>',
        'read variables from a .env file; may be repeated; your environment overrides it',
      ),
    );

export const addStackConfig = (runtime: CliRuntime, stack: Command): void => {
  const config = stack
    .command('config')
    .summary('Print stack files as one, with variables replaced')
    .description('Print stack files as one, with variables replaced. Does not ask the server.');
  addFileOption(config)
    .option('--skip-interpolation', 'leave variables as they are written')
    .addHelpText('after', '\nExamples:\n  skep stack config -c stack.yml -c production.yml\n')
    .action(async () => {
      const options = config.opts<FileOptions & { skipInterpolation?: boolean }>();
      const { composeFile = [], skipInterpolation = false } = options;
      const { loadStackFiles, readVariables } = await import('../stack-source.ts');
      const { formatStackConfig } = await import('../../stack-file/format-config.ts');
      const { formatStackWarnings } = await import('../format-stack-plan.ts');
      const warn = (line: string): void => void process.stderr.write(`${line}\n`);
      const variables = readVariables(options, runtime.env, warn);
      const loaded = loadStackFiles(composeFile.flat(), variables, skipInterpolation);
      for (const line of formatStackWarnings(loaded)) warn(line);
      process.stdout.write(formatStackConfig(loaded));
    });
};

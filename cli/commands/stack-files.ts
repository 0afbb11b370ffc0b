// The `skep stack` commands that print stack files.
import type { Command } from 'commander';
import { notFoundError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import { ExportStackDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { warnStale } from '../stale.ts';
import { addFileOption, type FileOptions } from './stack-options.ts';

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
      const { formatStackWarnings } = await import('../output/format-stack-plan.ts');
      const warn = (line: string): void => void process.stderr.write(`${line}\n`);
      const variables = readVariables(options, runtime.env, warn);
      const loaded = loadStackFiles(composeFile.flat(), variables, skipInterpolation, options.hostFolder);
      for (const line of formatStackWarnings(loaded)) warn(line);
      process.stdout.write(formatStackConfig(loaded));
    });
};

export const addStackExport = (runtime: CliRuntime, stack: Command): void => {
  addSubcommand<{ outputDir?: string }>(
    runtime,
    stack,
    'export <stack>',
    {
      summary: 'Print a stack file for a running stack',
      examples: ['stack export shop', 'stack export shop --output-dir shop'],
    },
    (command) =>
      command.option(
        '--output-dir <dir>',
        'write stack.yml and the contents of its configs into this folder; needs config:reveal',
      ),
    async (session, [name = ''], { outputDir }) => {
      const { id: cluster, name: clusterName } = await resolveCluster(session);
      const variables = { cluster, stack: name, withConfigs: outputDir !== undefined };
      const { exportStack: exported } = await session.request(ExportStackDocument, variables);
      if (!exported) throw notFoundError(`Nothing found in stack: ${name}`, 'List stacks: skep stack ls');
      if (exported.stale) await warnStale(session, clusterName);
      for (const { message } of exported.limitations) session.err(`Warning: ${message}`);
      if (outputDir !== undefined) {
        const paths = (await import('../output/write-export.ts')).writeExport(outputDir, exported);
        session.out(session.format === 'json' ? JSON.stringify(paths, null, 2) : paths.join('\n'));
        return 'succeeded';
      }
      // `session.out` would mask values that look like keys. The file has its control characters escaped.
      process.stdout.write(
        session.format === 'json' ? `${JSON.stringify(exported, null, 2)}\n` : exported.content,
      );
      return 'succeeded';
    },
  );
};

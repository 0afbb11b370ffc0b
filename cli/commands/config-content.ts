// `skep config cat` and `skep config edit`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Command } from 'commander';
import { findSuccessorInUse } from '../../shared/rotation.ts';
import { sh } from '../../shared/shell-quote.ts';
import { notFoundError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { ConfigContentDocument, ConfigsDocument, RotateConfigDocument } from '../generated/documents.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import type { Session } from '../session.ts';

const readConfig = async (session: Session, config: string) => {
  const { id: cluster, name } = await resolveCluster(session);
  const { configContent } = await session.request(ConfigContentDocument, { cluster, config });
  if (!configContent) throw notFoundError(`There is no cluster ${name}.`, 'See: skep cluster ls');
  return { cluster, config: configContent.config, content: Buffer.from(configContent.base64, 'base64') };
};

/**
 * A rotation keeps the old config, so a second edit under the same name would succeed without reaching any service.
 * @returns the names of the unused configs that were rotated from this one.
 * @throws CliError if services use a later version of this config.
 */
const checkNotReplaced = async (session: Session, cluster: string, name: string): Promise<string[]> => {
  const configs = await fetchAllPages(
    async (after) => (await session.request(ConfigsDocument, { cluster, after })).configs,
  );
  const successor = findSuccessorInUse(name, configs, ({ services }) => services.length > 0);
  if (successor)
    throw usageError(
      `No service uses ${name}, because it was rotated to ${successor.name}.`,
      sh`Edit the current version: skep config edit ${successor.name}`,
    );
  return configs.filter(({ rotationOf }) => rotationOf === name).map((config) => config.name);
};

/** @throws CliError if the editor fails, which is how users cancel. */
const runEditor = async (editor: string, path: string): Promise<void> => {
  // As in git, the setting can have arguments, such as `code --wait`.
  const child = spawn('sh', ['-c', `${editor} "$1"`, 'sh', path], { stdio: 'inherit' });
  const [status] = await once(child, 'exit').catch(() => [null]);
  if (status !== 0)
    throw usageError(`The editor ${editor} failed, so nothing was changed.`, 'Set VISUAL or EDITOR.');
};

export const addConfigContent = (runtime: CliRuntime, parent: Command): void => {
  addSubcommand(
    runtime,
    parent,
    'cat <config>',
    {
      summary: 'Print the content of a config. Needs config:reveal, and is audited',
      examples: ['config cat nginx.conf'],
    },
    noOptions,
    async (session, [ref = '']) => {
      const { config, content } = await readConfig(session, ref);
      if (session.format === 'json')
        session.out(JSON.stringify({ ...config, base64: content.toString('base64') }, null, 2));
      // A terminal would obey control characters, but a file must get every byte.
      else if (process.stdout.isTTY) session.out(content.toString().replace(/\n$/, ''));
      else process.stdout.write(content);
      return 'succeeded';
    },
  );

  addSubcommand<{ removeOld?: boolean }>(
    runtime,
    parent,
    'edit <config>',
    {
      summary: 'Edit a config in $VISUAL or $EDITOR, and rotate it in its services. Needs config:reveal',
      isAction: true,
      examples: ['config edit nginx.conf'],
    },
    (command) => command.option('--remove-old', 'remove the old version; services cannot roll back to it'),
    async (session, [ref = ''], { removeOld, ...options }) => {
      const { cluster, config, content } = await readConfig(session, ref);
      const isUnused = config.services.length === 0;
      const listRotations = async (): Promise<string[]> =>
        isUnused ? checkNotReplaced(session, cluster, config.name) : [];
      const earlierRotations = await listRotations();
      const folder = mkdtempSync(join(tmpdir(), 'skep-config-'));
      const path = join(folder, basename(config.name));
      let hasUnsavedEdits = false;
      try {
        writeFileSync(path, content, { mode: 0o600 });
        await runEditor(runtime.env.VISUAL || runtime.env.EDITOR || 'vi', path);
        const edited = readFileSync(path);
        if (edited.equals(content)) {
          session.err('The content is the same, so nothing was changed.');
          return 'succeeded';
        }
        hasUnsavedEdits = true;
        const concurrent = (await listRotations()).find((name) => !earlierRotations.includes(name));
        if (concurrent)
          throw usageError(
            `${config.name} was rotated to ${concurrent} during your edit, so nothing was changed.`,
            sh`Edit the current version: skep config edit ${concurrent}`,
          );
        if (isUnused) session.err(`Warning: No service uses ${config.name}.`);
        for (const name of earlierRotations)
          session.err(`Warning: Your edit lacks the changes of ${name}, a later version of ${config.name}.`);
        // Naming the services makes the server refuse if the config was rotated during the edit.
        const services = isUnused ? null : config.services.map(({ name }) => name);
        const value = edited.toString('base64');
        const input = { cluster, config: config.id, value, encoding: 'BASE64', services, removeOld } as const;
        const status = await runAction(session, RotateConfigDocument, input, options, ({ targets }) => [
          targets[0]?.name ?? '',
        ]);
        hasUnsavedEdits = status !== 'succeeded' || options.dryRun === true;
        return status;
      } finally {
        if (hasUnsavedEdits) session.err(`Your edits are in ${path}. See: skep config rotate --help`);
        else rmSync(folder, { recursive: true, force: true });
      }
    },
  );
};

// `skep secret` and `skep config`. Values are read from a file or from standard input.
import type { Command } from 'commander';
import { toLabelMap } from '../../shared/labels.ts';
import { escapeLineBreaks } from '../../shared/printable.ts';
import { quoteForShell } from '../../shared/shell-quote.ts';
import { isSopsEncrypted, sopsWarning } from '../../stack-file/sops.ts';
import { notFoundError, showFound } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  ConfigsDocument,
  CreateConfigDocument,
  CreateSecretDocument,
  RemoveConfigDocument,
  RemoveSecretDocument,
  RotateConfigDocument,
  RotateSecretDocument,
  SecretsDocument,
  type SecretsQuery,
} from '../generated/documents.ts';
import {
  addFilterOption,
  filterRows,
  formatLabels,
  hasLabel,
  type ListOptions,
  startsWith,
} from '../list-filters.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../output/inspect-output.ts';
import { type Column, formatTimeAgo, printList } from '../output/print.ts';
import { fetchAllPages } from '../pagination.ts';
import { resolveCluster } from '../resolve-names.ts';
import { runAction } from '../run-action.ts';
import { runActionForEach } from '../run-sequence.ts';
import type { Session } from '../session.ts';
import { collect, parseLabel, readSecret } from '../values.ts';
import { addConfigContent } from './config-content.ts';

/** Returns the content in base64. */
export const readValue = (session: Session, file: string): string => {
  const content = readSecret(file);
  if (isSopsEncrypted(content))
    session.err(`Warning: ${file === '-' ? 'standard input' : file} ${sopsWarning}`);
  return content.toString('base64');
};

type SecretOrConfig = SecretsQuery['secrets']['edges'][number]['node'];
type Label = { key: string; value: string };

const columns: Column<SecretOrConfig>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['UPDATED', ({ updatedAt }) => formatTimeAgo(updatedAt)],
  ['SERVICES', ({ services }) => services.map(({ name }) => name).join(',')],
];

const fetchAllByKind = {
  secret: (session: Session, cluster: string): Promise<SecretOrConfig[]> =>
    fetchAllPages(async (after) => (await session.request(SecretsDocument, { cluster, after })).secrets),
  config: (session: Session, cluster: string): Promise<SecretOrConfig[]> =>
    fetchAllPages(async (after) => (await session.request(ConfigsDocument, { cluster, after })).configs),
};

/** Builds the object that Docker's API returns, without the value. */
const toDockerObject = ({ id, name, version, createdAt, updatedAt, labels }: SecretOrConfig): object => ({
  ID: id,
  Version: { Index: version },
  CreatedAt: createdAt,
  UpdatedAt: updatedAt,
  Spec: { Name: name, Labels: toLabelMap(labels) },
});

const formatDockerTime = (time: string): string =>
  `${new Date(time).toISOString().replace('T', ' ').replace('Z', '')} +0000 utc`;

const formatPretty = ({ id, name, createdAt, updatedAt, labels }: SecretOrConfig): string =>
  [
    `ID:              ${id}`,
    `Name:            ${name}`,
    ...(labels.length > 0 ? ['Labels:', ...labels.map(({ key, value }) => ` - ${key}=${value}`)] : []),
    `Created at:      ${formatDockerTime(createdAt)}`,
    `Updated at:      ${formatDockerTime(updatedAt)}`,
  ]
    .map(escapeLineBreaks)
    .join('\n');

const addReadCommands = (kind: 'secret' | 'config', runtime: CliRuntime, parent: Command): void => {
  addSubcommand<ListOptions>(
    runtime,
    parent,
    'ls',
    {
      summary: `List ${kind}s`,
      aliases: ['list'],
      template: true,
      examples: [`${kind} ls`, `${kind} ls --filter label=owner=shop`],
    },
    addFilterOption('id, name or label'),
    async (session, _, { filter }) => {
      const { id: cluster } = await resolveCluster(session);
      const found = filterRows(
        await fetchAllByKind[kind](session, cluster),
        filter,
        ({ id, name, labels }) => ({
          id: startsWith(id),
          name: startsWith(name),
          label: (text) => hasLabel(labels, text),
        }),
      );
      printList(session, found, columns, undefined, ({ labels }) => ({ Labels: formatLabels(labels) }));
      return 'succeeded';
    },
  );

  addSubcommand<PrettyOptions>(
    runtime,
    parent,
    `inspect <${kind}...>`,
    {
      summary: `Display detailed information on ${kind}s; never their values`,
      template: 'short',
      examples: [`${kind} inspect db-password`, `${kind} inspect --format '{{.CreatedAt}}' db-password`],
    },
    addPrettyOption,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const all = await fetchAllByKind[kind](session, cluster);
      const results = names.map(
        (ref) =>
          all.find(({ id, name }) => [id, name].includes(ref)) ??
          notFoundError(`There is no ${kind} ${ref}.`, `List ${kind}s: skep ${quoteForShell(kind)} ls`),
      );
      await showFound(results, (found) =>
        printInspected(session, found, options, toDockerObject, formatPretty, toDockerObject),
      );
      return 'succeeded';
    },
  );
};

const addCreate = (kind: 'secret' | 'config', runtime: CliRuntime, parent: Command): void => {
  addSubcommand<{ label?: Label[]; driver?: string; templateDriver?: string }>(
    runtime,
    parent,
    'create <name> [file]',
    {
      summary: `Create a ${kind} from a file or from standard input (-, the default)`,
      isAction: true,
      examples: [`${kind} create db-password password.txt`, `${kind} create db-password - < password.txt`],
    },
    (command) => {
      command
        .option('-l, --label <key[=value]>', 'label', collect(parseLabel))
        .option('--template-driver <driver>', 'replace templates in the value, for each task: golang');
      if (kind === 'secret') command.option('-d, --driver <driver>', 'engine plugin that has the value');
    },
    async (session, [name = '', file = '-'], { driver, templateDriver, label: labels, ...options }) => {
      const value = driver === undefined ? readValue(session, file) : '';
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, name, value, encoding: 'BASE64', labels, templateDriver } as const;
      const getOutputLines = (operation: { targets: { id: string | null }[] }) => [
        operation.targets[0]?.id ?? name,
      ];
      return kind === 'secret'
        ? runAction(session, CreateSecretDocument, { ...input, driver }, options, getOutputLines)
        : runAction(session, CreateConfigDocument, input, options, getOutputLines);
    },
  );
};

const addRotate = (kind: 'secret' | 'config', runtime: CliRuntime, parent: Command): void => {
  addSubcommand<{ name?: string; removeOld?: boolean }>(
    runtime,
    parent,
    `rotate <${kind}> [file]`,
    {
      summary: `Create a new version of a ${kind} from a file or standard input, and update its services`,
      isAction: true,
      examples: [`${kind} rotate db-password password.txt`],
    },
    (command) =>
      command
        .option('--name <name>', 'name of the new version; default: NAME-v2, NAME-v3, …')
        .option('--remove-old', 'remove the old version; services cannot roll back to it'),
    async (session, [ref = '', file = '-'], { name, removeOld, ...options }) => {
      const value = readValue(session, file);
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, name, removeOld, value, encoding: 'BASE64' } as const;
      const getOutputLines = ({ targets }: { targets: { name: string }[] }) => [targets[0]?.name ?? ''];
      return kind === 'secret'
        ? runAction(session, RotateSecretDocument, { ...input, secret: ref }, options, getOutputLines)
        : runAction(session, RotateConfigDocument, { ...input, config: ref }, options, getOutputLines);
    },
  );
};

const addCommands = (kind: 'secret' | 'config', runtime: CliRuntime, program: Command): void => {
  const parent = addGroup(program, kind, kind === 'secret' ? 'Manage secrets' : 'Manage configs');
  addReadCommands(kind, runtime, parent);
  addCreate(kind, runtime, parent);
  addRotate(kind, runtime, parent);
  if (kind === 'config') addConfigContent(runtime, parent);

  addSubcommand(
    runtime,
    parent,
    `rm <${kind}...>`,
    { summary: `Remove ${kind}s`, isAction: true, aliases: ['remove'], examples: [`${kind} rm db-password`] },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return kind === 'secret'
        ? runActionForEach(session, RemoveSecretDocument, names, options, (secret) => ({ cluster, secret }))
        : runActionForEach(session, RemoveConfigDocument, names, options, (config) => ({ cluster, config }));
    },
  );
};

export const addSecret = (runtime: CliRuntime, program: Command): void =>
  addCommands('secret', runtime, program);
export const addConfig = (runtime: CliRuntime, program: Command): void =>
  addCommands('config', runtime, program);

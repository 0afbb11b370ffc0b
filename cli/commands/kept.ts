// `skep secret` and `skep config`: what a swarm keeps for its services. A value comes from a file or standard input.
import type { Command } from 'commander';
import { runAction, runForEach } from '../act.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions, repeatableParsedOption } from '../command.ts';
import { notFoundError, showFound } from '../complaint.ts';
import { resolveCluster } from '../find.ts';
import {
  ConfigsDocument,
  CreateConfigDocument,
  CreateSecretDocument,
  RemoveConfigDocument,
  RemoveSecretDocument,
  SecretsDocument,
  type SecretsQuery,
} from '../generated/documents.ts';
import { addPrettyOption, type PrettyOptions, printInspected } from '../inspected.ts';
import {
  addFilterOption,
  filterRows,
  formatLabels,
  hasLabel,
  type ListOptions,
  startsWith,
} from '../list.ts';
import { fetchAllPages } from '../pages.ts';
import { type Column, formatTimeAgo, printList } from '../print.ts';
import type { Session } from '../session.ts';
import { parseLabel, readSecret } from '../values.ts';

type Kept = SecretsQuery['secrets']['edges'][number]['node'];
type Label = { key: string; value: string };

const columns: Column<Kept>[] = [
  ['ID', ({ id }) => id],
  ['NAME', ({ name }) => name],
  ['CREATED', ({ createdAt }) => formatTimeAgo(createdAt)],
  ['UPDATED', ({ updatedAt }) => formatTimeAgo(updatedAt)],
  ['SERVICES', ({ services }) => services.map(({ name }) => name).join(',')],
];

const listOf = {
  secret: (session: Session, cluster: string): Promise<Kept[]> =>
    fetchAllPages(async (after) => (await session.request(SecretsDocument, { cluster, after })).secrets),
  config: (session: Session, cluster: string): Promise<Kept[]> =>
    fetchAllPages(async (after) => (await session.request(ConfigsDocument, { cluster, after })).configs),
};

/** As Docker's API has it, without a value. */
const dockerKept = ({ id, name, version, createdAt, updatedAt, labels }: Kept): object => ({
  ID: id,
  Version: { Index: version },
  CreatedAt: createdAt,
  UpdatedAt: updatedAt,
  Spec: { Name: name, Labels: Object.fromEntries(labels.map(({ key, value }) => [key, value])) },
});

const inDockersTime = (time: string): string =>
  `${new Date(time).toISOString().replace('T', ' ').replace('Z', '')} +0000 utc`;

const prettyKept = ({ id, name, createdAt, updatedAt, labels }: Kept): string =>
  [
    `ID:              ${id}`,
    `Name:            ${name}`,
    ...(labels.length > 0 ? ['Labels:', ...labels.map(({ key, value }) => ` - ${key}=${value}`)] : []),
    `Created at:      ${inDockersTime(createdAt)}`,
    `Updated at:      ${inDockersTime(updatedAt)}`,
  ].join('\n');

const addReading = (kind: 'secret' | 'config', setting: CliRuntime, parent: Command): void => {
  addSubcommand<ListOptions>(
    setting,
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
      const found = filterRows(await listOf[kind](session, cluster), filter, ({ id, name, labels }) => ({
        id: startsWith(id),
        name: startsWith(name),
        label: (text) => hasLabel(labels, text),
      }));
      printList(session, found, columns, undefined, ({ labels }) => ({ Labels: formatLabels(labels) }));
      return 'succeeded';
    },
  );

  addSubcommand<PrettyOptions>(
    setting,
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
      const all = await listOf[kind](session, cluster);
      const looked = names.map(
        (wanted) =>
          all.find(({ id, name }) => [id, name].includes(wanted)) ??
          notFoundError(`There is no ${kind} ${wanted}.`, `List ${kind}s: skep ${kind} ls`),
      );
      await showFound(looked, (found) =>
        printInspected(session, found, options, dockerKept, prettyKept, dockerKept),
      );
      return 'succeeded';
    },
  );
};

const addCreate = (kind: 'secret' | 'config', setting: CliRuntime, parent: Command): void => {
  addSubcommand<{ label?: Label[]; driver?: string; templateDriver?: string }>(
    setting,
    parent,
    'create <name> [file]',
    {
      summary: `Create a ${kind} from a file or from standard input (-, the default)`,
      isAction: true,
      examples: [`${kind} create db-password password.txt`, `${kind} create db-password - < password.txt`],
    },
    (command) => {
      command
        .addOption(repeatableParsedOption('-l, --label <key[=value]>', 'label', parseLabel))
        .option('--template-driver <driver>', 'replace templates in the value, for each task: golang');
      if (kind === 'secret') command.option('-d, --driver <driver>', 'engine plugin that has the value');
    },
    async (session, [name = '', file = '-'], { driver, templateDriver, label: labels, ...options }) => {
      const value = driver === undefined ? readSecret(file).toString('base64') : '';
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, name, value, encoding: 'BASE64', labels, templateDriver } as const;
      const lines = (operation: { targets: { id: string | null }[] }) => [operation.targets[0]?.id ?? name];
      return kind === 'secret'
        ? runAction(session, CreateSecretDocument, { ...input, driver }, options, lines)
        : runAction(session, CreateConfigDocument, input, options, lines);
    },
  );
};

const add = (kind: 'secret' | 'config', setting: CliRuntime, program: Command): void => {
  const parent = addGroup(program, kind, kind === 'secret' ? 'Manage secrets' : 'Manage configs');
  addReading(kind, setting, parent);
  addCreate(kind, setting, parent);

  addSubcommand(
    setting,
    parent,
    `rm <${kind}...>`,
    { summary: `Remove ${kind}s`, isAction: true, aliases: ['remove'], examples: [`${kind} rm db-password`] },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runForEach(session, names, options, (name, own) =>
        kind === 'secret'
          ? runAction(session, RemoveSecretDocument, { cluster, secret: name }, own, () => [name])
          : runAction(session, RemoveConfigDocument, { cluster, config: name }, own, () => [name]),
      );
    },
  );
};

export const addSecret = (setting: CliRuntime, program: Command): void => add('secret', setting, program);
export const addConfig = (setting: CliRuntime, program: Command): void => add('config', setting, program);

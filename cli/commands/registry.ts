// `skep registry`: credentials that services of a cluster use for private images. A password is never an argument.
import { type Command, Option } from 'commander';
import { runAction, runForEach } from '../act.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import { usageError } from '../complaint.ts';
import { resolveCluster } from '../find.ts';
import {
  RegistryCredentialsDocument,
  type RegistryCredentialsQuery,
  RemoveRegistryCredentialsDocument,
  SaveRegistryCredentialsDocument,
} from '../generated/documents.ts';
import { type Column, formatTimeAgo, printList } from '../print.ts';
import { readOrPromptPassword } from '../values.ts';

const columns: Column<RegistryCredentialsQuery['registryCredentials'][number]>[] = [
  ['REGISTRY', ({ registry }) => registry],
  ['USERNAME', ({ username }) => username],
  ['SAVED', ({ savedAt }) => formatTimeAgo(savedAt)],
];

export const addRegistry = (setting: CliRuntime, program: Command): void => {
  const registry = addGroup(program, 'registry', 'Manage the registry credentials of a cluster');

  addSubcommand(
    setting,
    registry,
    'ls',
    { summary: 'List registries with saved credentials', aliases: ['list'], examples: ['registry ls'] },
    noOptions,
    async (session) => {
      const { id: cluster } = await resolveCluster(session);
      const { registryCredentials } = await session.request(RegistryCredentialsDocument, { cluster });
      printList(session, registryCredentials, columns, (row) => row.registry);
      return 'succeeded';
    },
  );

  addSubcommand<{ username?: string; password?: string; updateServices?: boolean }>(
    setting,
    registry,
    'add [registry]',
    {
      summary: 'Save credentials for a registry, docker.io by default; services of the cluster use them',
      isAction: true,
      aliases: ['login'],
      examples: [
        'registry add --username ci registry.example.org:5000',
        'registry add --username ci --password-stdin registry.example.org:5000 < password.txt',
      ],
    },
    (command) =>
      command
        .option('-u, --username <name>', 'user name')
        .option('--password-stdin', 'read the password or access token from standard input')
        // Docker has it, and it is refused with the reason.
        .addOption(new Option('-p, --password <password>').hideHelp())
        .option('--update-services', 'also give them to services that run; their tasks do not restart'),
    async (session, [name = 'docker.io'], options) => {
      const { username, updateServices } = options;
      if (options.password !== undefined)
        throw usageError(
          'Other users of this machine can see a password in arguments.',
          'Leave it out, and type it when you are asked; or pipe it: --password-stdin',
        );
      if (username === undefined) throw usageError('--username is required.');
      const { id: cluster } = await resolveCluster(session);
      const password = await readOrPromptPassword('-', 'Password: ', false);
      if (password === '') throw usageError('There is no password in standard input.');
      const input = { cluster, registry: name, username, password, updateServices };
      return runAction(session, SaveRegistryCredentialsDocument, input, options, ({ targets }) => [
        targets[0]?.name ?? name,
      ]);
    },
  );

  addSubcommand(
    setting,
    registry,
    'rm <registry...>',
    {
      summary: 'Remove saved credentials',
      isAction: true,
      aliases: ['remove', 'logout'],
      examples: ['registry rm registry.example.org:5000'],
    },
    noOptions,
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      return runForEach(session, names, options, (name, own) =>
        runAction(session, RemoveRegistryCredentialsDocument, { cluster, registry: name }, own, () => [name]),
      );
    },
  );
};

// `skep stack`: in Docker's words. https://docs.docker.com/reference/cli/docker/stack/
import type { Command } from 'commander';
import { isFinal } from '../../shared/operation-states.ts';
import { performAction, reportResult, runAction, runForEach } from '../act.ts';
import {
  addGroup,
  addSubcommand,
  type CliRuntime,
  noOptions,
  parsedOption,
  repeatableParsedOption,
} from '../command.ts';
import { notFoundError } from '../complaint.ts';
import { resolveCluster } from '../find.ts';
import {
  DeployStackDocument,
  PlanStackDocument,
  RemoveStackDocument,
  type ResolveImage,
  RollbackStackDocument,
  type ServiceRowFragment,
  StacksDocument,
  StackTasksDocument,
} from '../generated/documents.ts';
import { addTaskFlags, type ListOptions } from '../list.ts';
import { type Column, printList } from '../print.ts';
import type { Session } from '../session.ts';
import { printTasks } from '../tasks.ts';
import { parseDuration, parseEnum } from '../values.ts';
import { addLogs } from './logs.ts';
import { addServiceFilter, printServices } from './services.ts';

type Files = { composeFile?: string[][] };
type Deploy = Files & {
  prune?: boolean;
  detach?: boolean;
  rollbackOnFailure?: boolean;
  deadline?: number;
  resolveImage?: ResolveImage;
  withRegistryAuth?: boolean;
};

const addFiles = (command: Command): Command =>
  command.addOption(
    repeatableParsedOption(
      '-c, --compose-file <file,…>',
      'stack file; may be repeated; - reads standard input',
      (text) => text.split(','),
    ),
  );

const stackColumns: Column<{ name: string; services: ServiceRowFragment[] }>[] = [
  ['NAME', ({ name }) => name],
  ['SERVICES', ({ services }) => String(services.length)],
];

const stacksIn = async (session: Session) => {
  const { id: cluster } = await resolveCluster(session);
  return { cluster, stacks: (await session.request(StacksDocument, { cluster })).stacks ?? [] };
};

const addDeploy = (setting: CliRuntime, stack: Command): void => {
  addSubcommand<Deploy>(
    setting,
    stack,
    'deploy <stack>',
    {
      summary: 'Deploy or update a stack and wait until its tasks run',
      isAction: true,
      aliases: ['up'],
      examples: [
        'stack deploy -c stack.yml shop --dry-run',
        'stack deploy -c stack.yml -c production.yml --prune shop',
      ],
    },
    (command) =>
      addFiles(command)
        .option('--prune', 'remove services that the files no longer have')
        .addOption(
          parsedOption(
            '--resolve-image <when>',
            'ask registries for the digests of images: always (default), changed or never',
            parseEnum('ALWAYS', 'CHANGED', 'NEVER'),
          ),
        )
        .option('--with-registry-auth', 'send your docker logins for the registries of the images')
        .addOption(parsedOption('--deadline <duration>', 'time limit; default 10m', parseDuration))
        .option('--rollback-on-failure', 'if a service does not start, restore the stack as it was')
        .option('-d, --detach', 'end when Docker has taken the services; do not wait for their tasks'),
    async (session, [name = ''], options) => {
      // Asked for while the files are read; a mistake in them is told first.
      const asked = resolveCluster(session);
      asked.catch(() => undefined);
      const { readStackSource } = await import('../stack-source.ts');
      const { source, images } = readStackSource(name, (options.composeFile ?? []).flat(), setting.env);
      const { id: cluster } = await asked;
      const { readRegistryCredentials } = await import('../registry-auth.ts');
      const input = {
        cluster,
        stack: name,
        prune: options.prune,
        resolveImage: options.resolveImage,
        credentials: options.withRegistryAuth
          ? readRegistryCredentials(images, setting.env, session.err)
          : undefined,
        ...source,
      };
      if (options.dryRun) {
        const { planStack: plan } = await session.request(PlanStackDocument, { input });
        if (!plan) throw notFoundError(`There is no cluster ${cluster}.`, 'List clusters: skep cluster ls');
        const { isDeployable, formatStackPlan, formatStackWarnings } = await import('../stack-page.ts');
        if (session.format === 'json') session.out(JSON.stringify(plan, null, 2));
        else {
          if (!session.quiet) for (const line of formatStackWarnings(plan)) session.err(line);
          session.out(formatStackPlan(plan));
        }
        return isDeployable(plan) ? 'succeeded' : 'refused';
      }
      const { detach, rollbackOnFailure, deadline: deadlineSeconds } = options;
      const own = { ...input, detach, rollbackOnFailure, deadlineSeconds };
      return runAction(session, DeployStackDocument, own, options, ({ targets }) =>
        session.quiet ? [name] : targets.map(({ kind, name: target }) => `${kind.toLowerCase()} ${target}`),
      );
    },
  );
};

const addRemove = (setting: CliRuntime, stack: Command): void => {
  addSubcommand<{ detach?: boolean }>(
    setting,
    stack,
    'rm <stack...>',
    {
      summary: 'Remove stacks; their volumes stay',
      isAction: true,
      aliases: ['remove', 'down'],
      examples: ['stack rm shop'],
    },
    (command) => command.option('-d, --detach', 'end when the removal has begun'),
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const waiting = options.detach ? { ...options, wait: false as const } : options;
      return runForEach(session, names, waiting, async (name, one) => {
        const done = await performAction(session, RemoveStackDocument, { cluster, stack: name }, one);
        if (options.detach && !isFinal(done.operation.state)) {
          session.out(name);
          return 'succeeded';
        }
        if (done.operation.failure?.code !== 'NOT_FOUND') return reportResult(session, done, () => [name]);
        // As docker: nothing to remove is no failure.
        session.err(`Nothing found in stack: ${name}`);
        return 'succeeded';
      });
    },
  );
};

const addRollback = (setting: CliRuntime, stack: Command): void => {
  addSubcommand<{ deadline?: number }>(
    setting,
    stack,
    'rollback <stack>',
    {
      summary: 'Take the last deployment of a stack back',
      isAction: true,
      examples: ['stack rollback shop --dry-run', 'stack rollback shop'],
    },
    (command) =>
      command.addOption(parsedOption('--deadline <duration>', 'time limit; default 10m', parseDuration)),
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, stack: name, deadlineSeconds: options.deadline };
      return runAction(session, RollbackStackDocument, input, options, () => [name]);
    },
  );
};

export const addStack = (setting: CliRuntime, program: Command): void => {
  const stack = addGroup(program, 'stack', 'Manage stacks of services');
  addLogs(setting, stack, 'stack');
  addDeploy(setting, stack);
  addRollback(setting, stack);
  addRemove(setting, stack);

  addSubcommand(
    setting,
    stack,
    'ls',
    { summary: 'List stacks', aliases: ['list'], template: true, examples: ['stack ls'] },
    noOptions,
    async (session) => {
      printList(session, (await stacksIn(session)).stacks, stackColumns);
      return 'succeeded';
    },
  );

  addSubcommand<ListOptions>(
    setting,
    stack,
    'services <stack>',
    { summary: 'List the services of a stack', template: true, examples: ['stack services shop'] },
    addServiceFilter,
    async (session, [name = ''], { filter }) => {
      const found = (await stacksIn(session)).stacks.find((one) => one.name === name);
      if (found) printServices(session, found.services, filter);
      else session.err(`Nothing found in stack: ${name}`);
      return 'succeeded';
    },
  );

  addSubcommand<ListOptions>(
    setting,
    stack,
    'ps <stack>',
    { summary: 'List the tasks of a stack', template: true, examples: ['stack ps shop'] },
    addTaskFlags,
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const found = (await session.request(StackTasksDocument, { cluster })).stacks?.find(
        (one) => one.name === name,
      );
      if (!found) throw notFoundError(`Nothing found in stack: ${name}`, 'List stacks: skep stack ls');
      const tasks = found.services.flatMap((service) => service.tasks ?? []);
      await printTasks(session, tasks, [cluster], options);
      return 'succeeded';
    },
  );

  const config = stack
    .command('config')
    .summary('Print stack files as one, with variables replaced')
    .description('Print stack files as one, with variables replaced. Does not ask the server.');
  addFiles(config)
    .option('--skip-interpolation', 'leave variables as they are written')
    .addHelpText('after', '\nExamples:\n  skep stack config -c stack.yml -c production.yml\n')
    .action(async () => {
      const { composeFile = [], skipInterpolation = false } = config.opts<
        Files & { skipInterpolation?: boolean }
      >();
      const { loadStackFiles } = await import('../stack-source.ts');
      const { configText } = await import('../../stack-file/config-text.ts');
      const { formatStackWarnings } = await import('../stack-page.ts');
      const loaded = loadStackFiles(composeFile.flat(), setting.env, skipInterpolation);
      for (const line of formatStackWarnings(loaded)) process.stderr.write(`${line}\n`);
      process.stdout.write(configText(loaded));
    });
};

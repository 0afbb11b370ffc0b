// `skep stack`: manages stacks, with the commands and flags of the Docker CLI.
// https://docs.docker.com/reference/cli/docker/stack/

import type { Command } from 'commander';
import { isFinal } from '../../shared/operation-states.ts';
import { checkDeployment } from '../check-deployment.ts';
import { clusterNotFoundError, notFoundError } from '../cli-error.ts';
import { addGroup, addSubcommand, type CliRuntime, noOptions } from '../command.ts';
import {
  DeployStackDocument,
  PlanStackDocument,
  PlanStackRollbackDocument,
  RemoveStackDocument,
  RollbackStackDocument,
  type ServiceRowFragment,
  StacksDocument,
  StackTasksDocument,
} from '../generated/documents.ts';
import { fetchGitSources, type GitSource, gitSourceColumns, printSyncIssues } from '../git/sources.ts';
import { assertStackGranted } from '../grants.ts';
import { addTaskFlags, type ListOptions } from '../list-filters.ts';
import { lacksDeployQueue } from '../older-server.ts';
import { printFailedDeployments } from '../output/failed-deployments.ts';
import { describeFailure } from '../output/format-failure.ts';
import { formatJson } from '../output/format-json.ts';
import { type Column, printList } from '../output/print.ts';
import { reportStackResult } from '../output/stack-result.ts';
import { printTasks } from '../output/tasks.ts';
import { listWarningsToPrint, printWarnings } from '../output/warnings.ts';
import { resolveCluster } from '../resolve-names.ts';
import { performAction, reportResult } from '../run-action.ts';
import { runForEach } from '../run-sequence.ts';
import { addServiceFilter, printServices } from '../service/list.ts';
import type { Session } from '../session.ts';
import { warnStale } from '../stale.ts';
import { parseDuration, parsePositiveCount } from '../values.ts';
import { addHistory } from './history.ts';
import { addLogs } from './logs.ts';
import { addStackApprovals } from './stack-approvals.ts';
import { addStackConfig, addStackExport } from './stack-files.ts';
import { addFollow } from './stack-follow.ts';
import { addFollowControls } from './stack-follow-controls.ts';
import { addStackMark } from './stack-mark.ts';
import { addFileOption, addImageOptions, type FileOptions, type ImageOptions } from './stack-options.ts';

type DeployOptions = FileOptions &
  ImageOptions & {
    prune?: boolean;
    requireDigest?: boolean;
    rerunJobs?: boolean;
    detach?: boolean;
    rollbackOnFailure?: boolean;
    deadline?: number;
  };

type StackRow = { name: string; services: ServiceRowFragment[]; gitSource?: GitSource | undefined };

const stackColumns: Column<StackRow>[] = [
  ['NAME', ({ name }) => name],
  ['SERVICES', ({ services }) => String(services.length)],
];

const fetchStacks = async (session: Session) => {
  const { id: cluster, name } = await resolveCluster(session);
  const stacks = (await session.request(StacksDocument, { cluster })).stacks ?? [];
  if (stacks.some(({ isStale }) => isStale)) await warnStale(session, name);
  return { cluster, stacks };
};

/** Docker's two columns stay alone unless a stack follows git. Such a stack is listed even without services. */
const printStacks = async (session: Session): Promise<void> => {
  const { cluster, stacks } = await fetchStacks(session);
  const sources = await fetchGitSources(session, cluster);
  const rows = new Map<string, StackRow>(stacks.map(({ name, services }) => [name, { name, services }]));
  for (const gitSource of sources)
    rows.set(gitSource.stack, {
      name: gitSource.stack,
      services: [],
      ...rows.get(gitSource.stack),
      gitSource,
    });
  const sorted = [...rows.values()].sort((a, b) => a.name.localeCompare(b.name, 'en'));
  if (sources.length === 0) printList(session, [...rows.values()], stackColumns);
  else printList(session, sorted, [...stackColumns, ...gitSourceColumns]);
  printSyncIssues(session, sources);
  await printFailedDeployments(
    session,
    stacks.filter(({ name }) => !rows.get(name)?.gitSource?.issue),
  );
};

const addDeploy = (runtime: CliRuntime, stack: Command): void => {
  addSubcommand<DeployOptions>(
    runtime,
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
      addImageOptions(addFileOption(command))
        .option('--prune', 'remove services that the files no longer have')
        .option('--require-digest', 'fail if a registry does not resolve the tag of an image')
        .option('--rerun-jobs', 'also run the jobs that are unchanged and have completed')
        .option(
          '--deadline <duration>',
          'time limit for the queue, and again for the rollout; default 10m',
          parseDuration,
        )
        .option('--rollback-on-failure', 'if a service does not start, restore the stack as it was')
        .option('-d, --detach', 'end when Docker has taken the services; do not wait for their tasks'),
    async (session, [name = ''], options) => {
      const { readStackSource, readVariables } = await import('../stack-source.ts');
      const variables = readVariables(options, runtime.env, session.err);
      const { source, images } = await readStackSource(
        session,
        {
          stack: name,
          paths: (options.composeFile ?? []).flat(),
          env: variables,
          hostFolder: options.hostFolder,
        },
        () => resolveCluster(session),
      );
      const { id: cluster } = await resolveCluster(session);
      const { readRegistryCredentials } = await import('../registry-auth.ts');
      const input = {
        cluster,
        stack: name,
        prune: options.prune,
        rerunJobs: options.rerunJobs,
        resolveImage: options.resolveImage,
        requireDigest: options.requireDigest,
        credentials: options.withRegistryAuth
          ? readRegistryCredentials(images, runtime.env, session.err)
          : undefined,
        ...source,
      };
      const { detach, rollbackOnFailure, deadline: deadlineSeconds } = options;
      if (options.dryRun) {
        const { planStack: plan } = await session.request(PlanStackDocument, { input });
        if (!plan) await assertStackGranted(session, cluster, name, 'failed');
        if (!plan) throw clusterNotFoundError(cluster);
        const { isDeployable, formatStackPlan, formatStackWarnings } = await import(
          '../output/format-stack-plan.ts'
        );
        const dryRun = isDeployable(plan)
          ? await checkDeployment(session, plan, { ...input, detach, deadlineSeconds }, options)
          : null;
        const refusal = dryRun?.failure?.code === 'PROTECTED_DATA' ? dryRun : null;
        // `printWarnings` leaves out those that the plan has too.
        const addedWarnings =
          dryRun?.warnings.filter(({ code }) => ['DEADLINE_TOO_SHORT', 'LOCAL_DATA'].includes(code)) ?? [];
        if (session.format === 'json') session.out(formatJson(plan));
        else {
          for (const line of formatStackWarnings(plan)) session.err(line);
          printWarnings(
            session,
            refusal
              ? listWarningsToPrint(refusal).filter(({ code }) => code !== 'STACK_FILE')
              : [...(plan.clusterWarnings ?? []), ...addedWarnings],
          );
          session.out(formatStackPlan(plan));
        }
        if (refusal) session.err(describeFailure(refusal));
        return isDeployable(plan) && !refusal ? 'succeeded' : 'refused';
      }
      const deployInput = { ...input, detach, rollbackOnFailure, deadlineSeconds };
      const deploy = (queue?: true) =>
        performAction(session, DeployStackDocument, { ...deployInput, queue }, options);
      const result = await deploy(true).catch((error: unknown) => {
        if (!lacksDeployQueue(error)) throw error;
        return deploy();
      });
      return reportStackResult(session, name, result);
    },
  );
};

const addRemove = (runtime: CliRuntime, stack: Command): void => {
  addSubcommand<{ detach?: boolean; deadline?: number }>(
    runtime,
    stack,
    'rm <stack...>',
    {
      summary: 'Remove stacks and wait for their containers; volumes stay',
      isAction: true,
      aliases: ['remove', 'down'],
      examples: ['stack rm shop'],
    },
    (command) =>
      command
        .option('-d, --detach', 'end when the removal has begun')
        .option('--deadline <duration>', 'time limit; default 10m', parseDuration),
    async (session, names, options) => {
      const { id: cluster } = await resolveCluster(session);
      const waitOptions = options.detach ? { ...options, wait: 0 } : options;
      return runForEach(session, names, waitOptions, async (name, actionOptions) => {
        const result = await performAction(
          session,
          RemoveStackDocument,
          { cluster, stack: name, detach: options.detach, deadlineSeconds: options.deadline },
          actionOptions,
        );
        if (options.detach && !isFinal(result.operation.state)) {
          session.out(name);
          return 'succeeded';
        }
        if (result.operation.failure?.code !== 'NOT_FOUND')
          return reportResult(session, result, () => [name]);
        await assertStackGranted(session, cluster, name);
        // As in the Docker CLI, removing a stack that does not exist is not an error.
        session.err(`Nothing found in stack: ${name}`);
        return 'succeeded';
      });
    },
  );
};

const addRollback = (runtime: CliRuntime, stack: Command): void => {
  addSubcommand<{ to?: number; withRegistryAuth?: boolean; deadline?: number }>(
    runtime,
    stack,
    'rollback <stack>',
    {
      summary: 'Deploy an earlier version of a stack',
      isAction: true,
      examples: ['stack rollback shop --dry-run', 'stack rollback shop', 'stack rollback shop --to 3'],
    },
    (command) =>
      command
        .option(
          '--to <version>',
          'default: the last good version before the last deployment',
          parsePositiveCount,
        )
        .option('--with-registry-auth', 'send your docker logins for the registries of the images')
        .option('--deadline <duration>', 'time limit; default 10m', parseDuration),
    async (session, [name = ''], options) => {
      const { id: cluster } = await resolveCluster(session);
      const input = { cluster, stack: name, to: options.to, deadlineSeconds: options.deadline };
      const planRollback = () =>
        performAction(session, PlanStackRollbackDocument, input, { ...options, dryRun: true });
      if (options.dryRun) {
        const result = await planRollback();
        const report = result.payload.stackReport;
        if (!report || session.format === 'json') return reportResult(session, result);
        const { formatStackPlan } = await import('../output/format-stack-plan.ts');
        const target =
          report.restoredVersion === null ? 'Docker’s previous specs' : `version ${report.restoredVersion}`;
        session.out(`${formatStackPlan(report)}\n\nRolls back to: ${target}`);
        if (result.operation.state !== 'SUCCEEDED') return reportResult(session, result);
        printWarnings(session, result.operation.warnings);
        return 'succeeded';
      }
      const readCredentials = async () => {
        const images =
          (await planRollback()).payload.stackReport?.steps.flatMap(({ image }) => image ?? []) ?? [];
        const { readRegistryCredentials } = await import('../registry-auth.ts');
        return readRegistryCredentials(images, runtime.env, session.err);
      };
      const credentials = options.withRegistryAuth ? await readCredentials() : undefined;
      return reportStackResult(
        session,
        name,
        await performAction(session, RollbackStackDocument, { ...input, credentials }, options),
      );
    },
  );
};

export const addStack = (runtime: CliRuntime, program: Command): void => {
  const stack = addGroup(program, 'stack', 'Manage stacks of services');
  addLogs(runtime, stack, 'stack');
  addDeploy(runtime, stack);
  addRollback(runtime, stack);
  addRemove(runtime, stack);
  addHistory(runtime, stack, 'stack');

  addSubcommand(
    runtime,
    stack,
    'ls',
    { summary: 'List stacks', aliases: ['list'], template: true, examples: ['stack ls'] },
    noOptions,
    async (session) => {
      await printStacks(session);
      return 'succeeded';
    },
  );

  addSubcommand<ListOptions>(
    runtime,
    stack,
    'services <stack>',
    { summary: 'List the services of a stack', template: true, examples: ['stack services shop'] },
    addServiceFilter,
    async (session, [name = ''], { filter }) => {
      const found = (await fetchStacks(session)).stacks.find((candidate) => candidate.name === name);
      if (found) printServices(session, found.services, filter);
      else session.err(`Nothing found in stack: ${name}`);
      return 'succeeded';
    },
  );

  addSubcommand<ListOptions>(
    runtime,
    stack,
    'ps <stack>',
    { summary: 'List the tasks of a stack', template: true, examples: ['stack ps shop'] },
    addTaskFlags,
    async (session, [name = ''], options) => {
      const { id: cluster, name: clusterName } = await resolveCluster(session);
      const { stacks } = await session.request(StackTasksDocument, { cluster });
      if (stacks?.some(({ isStale }) => isStale)) await warnStale(session, clusterName);
      const found = stacks?.find((candidate) => candidate.name === name);
      if (!found) throw notFoundError(`Nothing found in stack: ${name}`, 'List stacks: skep stack ls');
      const tasks = found.services.flatMap((service) => service.tasks ?? []);
      await printTasks(session, tasks, [cluster], options);
      return 'succeeded';
    },
  );

  addStackConfig(runtime, stack);
  addStackExport(runtime, stack);
  addStackMark(runtime, stack);
  addStackApprovals(runtime, stack);
  addFollow(runtime, stack);
  addFollowControls(runtime, stack);
};

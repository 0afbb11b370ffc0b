// Explains why a task ended, or why it is waiting although it has a node, and suggests the next step. All
// functions are pure. The start of an engine's error text varies with the versions of Docker, runc and
// containerd, so only the end is compared. The texts were observed on engines 20.10 and 28.5.

import { formatBytes } from '../../../shared/format-bytes.ts';
import { sh } from '../../../shared/shell-quote.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { mutationStep, type NextStep, nextStep, stepView, viewStep } from '../../platform/next-step.ts';
import { chain, regardless } from '../../platform/steps/command.ts';
import type { UpdateFlags, UpdateInput } from '../../platform/steps/services.ts';
import { skep } from '../../platform/steps/skep.ts';
import { allocationGraceMs, explainAllocationWait, type ServiceEndpoints } from './allocation-wait.ts';
import { adviseOnMissingFolder, type FolderUse } from './missing-folder.ts';
import { findNodeError } from './node-errors.ts';
import { isPullError } from './pull-error.ts';
import { hasNotEnded, type Task } from './tasks.ts';

/** `summary` is the start of `text`, without the explanation. */
export type Cause = {
  summary: string;
  text: string;
  next: NextStep;
  /** `next` advises waiting for a new task, which holds only while Docker still restarts the task. */
  expectsRestart?: true;
};

/** `cluster` is an id; `node` and `service` are names. */
export type TaskContext = {
  cluster: string;
  node: string;
  /** What names the node, and its host, in a command. The default of both is `node`. */
  nodeReference?: string | undefined;
  hostName?: string | undefined;
  service: string;
  memoryLimitBytes: number | null;
  endpoints: ServiceEndpoints;
  /** Names the service's network that has no free address, if that is known. */
  explainFullSubnet?: () => Cause | null;
  getFolderUse?: (path: string) => FolderUse;
  now: Date;
};

type DescribeCause = (
  groups: readonly string[],
  context: TaskContext & Pick<Task, 'nodeId'>,
) => readonly [
  summary: string,
  next: NextStep,
  detail?: string | undefined,
  flags?: Pick<Cause, 'expectsRestart'>,
];

const toCause = ([summary, next, detail, flags]: ReturnType<DescribeCause>): Cause => ({
  summary,
  text: detail ? `${summary}: ${detail}` : summary,
  next,
  ...flags,
});

const logsStep = ({ service }: Pick<TaskContext, 'service'>): NextStep =>
  viewStep('Read its last log lines', skep.showLogs(service));
/** Without an `input`, the user has to choose the value. */
const updateStep = (
  text: string,
  { cluster, service }: TaskContext,
  flags: UpdateFlags,
  input?: UpdateInput,
): NextStep => {
  const command = skep.updateService(service, flags, input);
  return input ? mutationStep(text, command, cluster) : viewStep(text, command);
};

const forceUpdateStep = (text: string, { cluster, service }: TaskContext): NextStep =>
  mutationStep(text, skep.forceUpdate(service), cluster);

const limitMemoryStep = (text: string, context: TaskContext, mib: number): NextStep =>
  updateStep(
    text,
    context,
    { 'limit-memory': `${mib}m` },
    { resources: { memoryLimitBytes: mib * 2 ** 20 } },
  );

const endsWithPattern = (text: string): RegExp => new RegExp(`${text}(?:: unknown)?\\.?$`, 'i');

const addressesExhaustedPattern = endsWithPattern('ip addresses may be exhausted');

/** The cause of such a rejection if no subnet is known to be full. See rollout/rejected-start.ts. */
export const lateAddressText = 'its node had not joined one of its networks yet';

/** Whether the task was rejected because its node had no address. That does not prove that a subnet is full. */
export const wasRejectedForAddress = ({ error }: Task): boolean =>
  addressesExhaustedPattern.test(error?.trim() ?? '');

/** Whether the task has long waited for an address, or was rejected for lack of one. */
export const lacksAddress = (task: Task, now: Date): boolean =>
  task.state === 'NEW'
    ? now.getTime() - Date.parse(task.stateAt) >= allocationGraceMs
    : wasRejectedForAddress(task);

export const describeMemoryLimitExceeded = (limitBytes: number): string =>
  `it exceeded its memory limit of ${formatBytes(limitBytes)}`;

const exitCodeMeanings: Readonly<Record<string, string>> = {
  '126': 'a program in its image must not be executed',
  '127': 'a program in its image was not found',
  '134': 'its program aborted (SIGABRT)',
  '137': 'its program was killed (SIGKILL)',
  '139': 'its program crashed (SIGSEGV)',
  '143': 'something other than Swarm stopped its program (SIGTERM)',
};

const describeOutOfMemory: DescribeCause = (_, context) => {
  const { node, nodeReference = node, nodeId, memoryLimitBytes: limit } = context;
  if (!limit)
    return [
      'killed for lack of memory',
      viewStep('Limit the memory of the services on this node', skep.listNodeTasks(nodeReference, nodeId)),
      `${node} had none left`,
    ];
  return [
    'killed for lack of memory',
    limitMemoryStep('Raise its memory limit', context, Math.ceil((limit * 2) / 2 ** 20)),
    describeMemoryLimitExceeded(limit),
  ];
};

/** The first matching rule wins. */
const rules: readonly (readonly [RegExp, DescribeCause])[] = [
  [
    /No such image: (\S+)$/,
    ([image = ''], { node }) => [
      `its image ${image} could not be pulled on ${node}`,
      nextStep(`Pull it on ${node} to see the registry’s answer`, sh`docker pull ${image}`),
    ],
  ],
  [
    endsWithPattern('no command specified'),
    (_, context) => ['its image has no command', updateStep('Set one', context, { args: 'COMMAND' })],
  ],
  [
    endsWithPattern('bind source path does not exist: (.+?)'),
    ([path = ''], { node, getFolderUse }) => [
      `the folder ${path}, which it mounts, is missing on ${node}`,
      adviseOnMissingFolder(path, node, getFolderUse?.(path) ?? 'UNKNOWN'),
    ],
  ],
  [
    endsWithPattern('(invalid (?:bind mount source|mount target|volume mount source).*)'),
    ([reason], context) => [
      'a mount is wrong',
      updateStep('Correct it', context, { mount: 'MOUNT' }),
      reason,
    ],
  ],
  [
    addressesExhaustedPattern,
    (_, context) => [
      lateAddressText,
      forceUpdateStep('If the update is paused or no new task has started, try again', context),
    ],
  ],
  [
    endsWithPattern('no space left on device'),
    (_, { node, hostName = node, nodeId }) => [
      `the disk of ${node} is full`,
      nextStep(`Free space on ${node}`, skep.pruneHost(hostName), stepView('NODE_DISK', nodeId)),
    ],
  ],
  [
    endsWithPattern('(minimum memory limit allowed is \\S+?)'),
    ([reason], context) => ['its memory limit is too low', limitMemoryStep('Raise it', context, 64), reason],
  ],
  [
    endsWithPattern('there are only (\\d+) CPUs available'),
    ([count], context) => [
      `its CPU limit is above the ${count} CPUs of ${context.node}`,
      updateStep(
        'Lower it',
        context,
        { 'limit-cpu': count ?? 'CPUS' },
        { resources: { cpuLimit: Number(count) } },
      ),
    ],
  ],
  [
    endsWithPattern('assigned node no longer meets constraints'),
    (_, { node, nodeReference = node, service }) => [
      `its constraints or reservations no longer fit ${node}`,
      viewStep(
        'Compare them with the node',
        chain(skep.inspectService(service), regardless(skep.inspectNode(nodeReference))),
      ),
    ],
  ],
  [
    endsWithPattern(
      'exec: "([^"]+)": (?:executable file not found in \\$PATH|stat .*no such file or directory)',
    ),
    ([program], context) => [
      `its image has no program ${program}`,
      updateStep('Correct the command', context, { args: 'COMMAND' }),
    ],
  ],
  [
    endsWithPattern('exec: "([^"]+)": (?:is a directory: )?permission denied'),
    ([program], context) => [
      `${program} in its image must not be executed`,
      updateStep('Correct the command', context, { args: 'COMMAND' }),
    ],
  ],
  [
    /trying to mount a directory onto a file/i,
    (_, context) => [
      'a mount puts a folder in place of a file, or a file in place of a folder',
      updateStep('Correct it', context, { mount: 'MOUNT' }),
    ],
  ],
  [
    /unable to find (user|group) (\S+?): no matching entries/,
    ([kind, name], context) => [
      `its image has no ${kind} ${name}`,
      updateStep('Set another', context, { user: 'USER' }),
    ],
  ],
  [
    /(?:host port for |listen (?:tcp|udp)\d? )\S*?:(\d+)\b.*address already in use(?:: unknown)?\.?$/s,
    ([port], { node }) => [
      `port ${port} of ${node} is in use by a program outside the swarm`,
      nextStep(`Find it on ${node}`, sh`ss -ltnp ${`sport = :${port}`}`),
    ],
  ],
  [
    endsWithPattern('failed to mount local volume: (.+?)'),
    ([reason], context) => [
      `a volume could not be mounted on ${context.node}`,
      forceUpdateStep('Check the volume’s server and path, then try again', context),
      reason,
    ],
  ],
  [
    endsWithPattern('failed to initialize logging driver: (.+?)'),
    ([reason], { node }) => [
      'its log driver does not start',
      nextStep(`Check that ${node} reaches the log server`),
      reason,
    ],
  ],
  [
    endsWithPattern('sysctl "([^"]+)" is not in a separate kernel namespace'),
    ([name = ''], { service }) => [
      `services cannot set the sysctl ${name}`,
      nextStep('Remove it', sh`docker service update --sysctl-rm ${name} ${service}`),
    ],
  ],
  [
    /unhealthy container(?:: (.*))?$/s,
    ([output], context) => ['its health check failed', logsStep(context), output?.trim()],
  ],
  [
    /No such container: \S+$/,
    (_, { node, service }) => [
      `its container was removed, or the engine of ${node} was restarted`,
      viewStep('The service starts a new task by itself', skep.listTasks(service)),
      undefined,
      { expectsRestart: true },
    ],
  ],
  [
    // An engine reports this code for containers that it finds dead on startup.
    /non-zero exit \(255\)$/,
    (_, context) => [
      `its node ${context.node} or the engine there stopped while it ran, or its program ended with exit code 255`,
      forceUpdateStep('If no new task has started, start one', context),
    ],
  ],
  [
    /non-zero exit \((\d+)\)$/,
    ([code = ''], context) => [
      `${exitCodeMeanings[code] ?? 'its program ended'} with exit code ${code}`,
      logsStep(context),
    ],
  ],
];

export const isKnownTaskError = (error: string): boolean => rules.some(([pattern]) => pattern.test(error));

/** Explains why a task that has not ended is not running. */
const explainWaitingTask = (
  { state, stateAt, image, nodeId }: Task,
  { node, nodeReference = node, service, endpoints, now }: TaskContext,
): Cause | null => {
  switch (state) {
    case 'NEW':
      if (now.getTime() - Date.parse(stateAt) < allocationGraceMs)
        return toCause(['waits for the managers', viewStep('See its other tasks', skep.listTasks(service))]);
      return {
        ...explainAllocationWait(endpoints),
        next: nextStep(
          'See which networks and ports are in use',
          chain(skep.listObjects('network'), regardless(skep.listServices())),
          stepView('NETWORKS'),
        ),
      };
    case 'ASSIGNED':
    case 'ACCEPTED':
      return toCause([
        `waits for the engine of ${node}`,
        viewStep('Check the node', skep.listNodeTasks(nodeReference, nodeId)),
      ]);
    case 'PREPARING':
      return toCause([
        `its image, volumes and networks are being prepared on ${node}`,
        nextStep(
          `If it takes long, watch the pull on ${node} for 30 seconds`,
          sh`timeout 30 docker pull ${image ?? 'IMAGE'}`,
        ),
      ]);
    case 'READY':
      return toCause([
        'waits for its restart delay, or for the task that it replaces',
        viewStep('See its other tasks', skep.listTasks(service)),
      ]);
    case 'STARTING':
      return toCause([
        'waits for its container to start, or for its first successful health check',
        logsStep({ service }),
      ]);
    default:
      return null;
  }
};

const suggestPullFix = (image: string, error: string, context: TaskContext): NextStep => {
  if (/unauthorized|denied|no basic auth|forbidden|toomanyrequests|rate limit/i.test(error))
    return viewStep(
      'Check the image name. If it is right, save a login for its registry',
      skep.saveRegistryLogin(getImageRegistry(image)),
    );
  if (/not found|manifest unknown|no matching manifest/.test(error))
    return updateStep('Use an image that the registry has for this node', context, { image: 'IMAGE' });
  return nextStep(`Check that ${context.node} can pull it`, sh`docker pull ${image}`);
};

/** Docker chains errors with colons, the most general one first. */
const summarizeEngineMessage = (message: string): string => message.split(/[:.;](?:\s|$)/)[0] ?? message;

/**
 * Returns null if the task is running, ended normally, or is waiting for a node (see explain-placement.ts).
 */
export const getTaskCause = (task: Task, context: TaskContext): Cause | null => {
  const fullSubnet = lacksAddress(task, context.now) ? context.explainFullSubnet?.() : null;
  if (fullSubnet) return fullSubnet;
  if (hasNotEnded(task)) return explainWaitingTask(task, context);
  const error = task.error?.trim();
  if (!error) return null;
  const ruleContext = { ...context, nodeId: task.nodeId };
  if (task.endedByOomKill) return toCause(describeOutOfMemory([], ruleContext));
  const nodeCause = findNodeError(error)?.explain(context.node);
  if (nodeCause) return toCause([nodeCause.summary, nodeCause.next]);
  for (const [pattern, describe] of rules) {
    const match = pattern.exec(error);
    if (match) return toCause(describe(match.slice(1), ruleContext));
  }
  if (isPullError(error)) {
    const image = task.image ?? 'IMAGE';
    return toCause([
      `its image ${image} could not be pulled on ${context.node}`,
      suggestPullFix(image, error, context),
      error,
    ]);
  }
  const text = error.replace(/^starting container failed: (?:container [0-9a-f]{64}: )?/, '');
  return {
    summary: summarizeEngineMessage(text),
    text,
    next: viewStep('See its other tasks', skep.listTasks(context.service)),
  };
};

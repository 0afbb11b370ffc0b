// Why a task ended, or waits though it has a node: in words, with the next step. Pure. The start of an engine's text changes
// with its version, with runc and with containerd, so only the end is compared. The texts were seen on engines 20.10 and 28.5.

import { sh } from '../../../shared/shell-word.ts';
import { getImageRegistry } from '../../../stack-file/registry.ts';
import { type NextStep, nextStep } from '../../operations/next-step.ts';
import { isPullError } from './pull-error.ts';
import { hasNotEnded, type Task } from './tasks.ts';

/** `summary` is the beginning of `text`, without its explanation. */
export type Cause = { summary: string; text: string; next: NextStep };

/** `cluster`: its id; the others are names. */
export type About = {
  cluster: string;
  node: string;
  service: string;
  memoryLimitBytes: number | null;
  reached: Reached;
};

/** How its service is reached, which the managers prepare before a task gets a node. */
type Reached = { networks: readonly unknown[]; ports: readonly unknown[] };

type Say = (
  found: readonly string[],
  about: About,
) => readonly [summary: string, next: NextStep, detail?: string | undefined];

const toCause = ([summary, next, detail]: ReturnType<Say>): Cause => ({
  summary,
  text: detail ? `${summary}: ${detail}` : summary,
  next,
});

const logs = ({ service }: About): NextStep =>
  nextStep('Read its last log lines', sh`skep service logs --tail 50 ${service}`);
const update = (text: string, { service }: About, flag: string, mutation: NextStep['mutation'] = null) =>
  nextStep(text, `skep service update ${flag} ${sh`${service}`}`, mutation);
const resources = ({ cluster, service }: About, given: object): NextStep['mutation'] => ({
  name: 'updateService',
  input: { cluster, service, resources: given },
});
const ends = (text: string): RegExp => new RegExp(`${text}(?:: unknown)?\\.?$`, 'i');

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e5) / 10} MB`;
export const exceeded = (limitBytes: number): string =>
  `it exceeded its memory limit of ${megabytes(limitBytes)}`;

/** The allocator waits without a word. */
export const waitsForAddress = ({ networks, ports }: Reached): Pick<Cause, 'summary' | 'text'> => {
  if (networks.length > 0) {
    const summary = 'waits for an IP address';
    return {
      summary,
      text: `${summary}; one of its networks may be full. For a larger subnet, create a new network`,
    };
  }
  const summary = ports.length > 0 ? 'waits for a free published port' : 'waits for the managers';
  return { summary, text: summary };
};

const exits: Readonly<Record<string, string>> = {
  '126': 'a program in its image must not be executed',
  '127': 'a program in its image was not found',
  '134': 'its program aborted (SIGABRT)',
  '137': 'its program was killed (SIGKILL)',
  '139': 'its program crashed (SIGSEGV)',
  '143': 'its program was stopped (SIGTERM), but not by Docker',
};

const outOfMemory: Say = (_, about) => {
  const { node, memoryLimitBytes: limit } = about;
  if (!limit)
    return [
      'killed for lack of memory',
      nextStep('Limit the memory of the services on this node', sh`skep node ps ${node}`),
      `${node} had none left`,
    ];
  const more = limit * 2;
  const flag = `--limit-memory ${Math.ceil(more / 2 ** 20)}m`;
  const mutation = resources(about, { memoryLimitBytes: Math.ceil(more / 2 ** 20) * 2 ** 20 });
  return [
    'killed for lack of memory',
    update('Raise its memory limit', about, flag, mutation),
    exceeded(limit),
  ];
};

/** The first that matches counts. */
const rules: readonly (readonly [RegExp, Say])[] = [
  [
    /No such image: (\S+)$/,
    ([image = ''], { node }) => [
      `its image ${image} could not be pulled on ${node}`,
      nextStep(`Pull it on ${node} to see the registry’s answer`, sh`docker pull ${image}`),
    ],
  ],
  [
    ends('no command specified'),
    (_, about) => ['its image has no command', update('Set one', about, '--args COMMAND')],
  ],
  [
    ends('bind source path does not exist: (.+?)'),
    ([path = ''], { node }) => [
      `the folder ${path}, which it mounts, is missing on ${node}`,
      nextStep('Create it on every node that may run the service', sh`mkdir -p ${path}`),
    ],
  ],
  [
    ends('(invalid (?:bind mount source|mount target|volume mount source).*)'),
    ([why], about) => ['a mount is wrong', update('Correct it', about, '--mount MOUNT'), why],
  ],
  [
    ends('ip addresses may be exhausted'),
    (_, about) => [
      'one of its networks has no free IP address',
      update('Create a network with a larger subnet, and use it', about, '--network NETWORK'),
    ],
  ],
  [
    ends('no space left on device'),
    (_, { node }) => [
      `the disk of ${node} is full`,
      nextStep(`Free space on ${node}`, sh`skep host prune ${node}`),
    ],
  ],
  [
    ends('(minimum memory limit allowed is \\S+?)'),
    ([why], about) => ['its memory limit is too low', update('Raise it', about, '--limit-memory 64m'), why],
  ],
  [
    ends('there are only (\\d+) CPUs available'),
    ([count], about) => [
      `its CPU limit is above the ${count} CPUs of ${about.node}`,
      update('Lower it', about, `--limit-cpu ${count}`, resources(about, { cpuLimit: Number(count) })),
    ],
  ],
  [
    ends('assigned node no longer meets constraints'),
    (_, { node, service }) => [
      `its constraints or reservations no longer fit ${node}`,
      nextStep('Compare them with the node', sh`skep service inspect ${service}; skep node inspect ${node}`),
    ],
  ],
  [
    ends('exec: "([^"]+)": (?:executable file not found in \\$PATH|stat .*no such file or directory)'),
    ([program], about) => [
      `its image has no program ${program}`,
      update('Correct the command', about, '--args COMMAND'),
    ],
  ],
  [
    ends('exec: "([^"]+)": (?:is a directory: )?permission denied'),
    ([program], about) => [
      `${program} in its image must not be executed`,
      update('Correct the command', about, '--args COMMAND'),
    ],
  ],
  [
    /trying to mount a directory onto a file/i,
    (_, about) => [
      'a mount puts a folder in place of a file, or a file in place of a folder',
      update('Correct it', about, '--mount MOUNT'),
    ],
  ],
  [
    /unable to find (user|group) (\S+?): no matching entries/,
    ([kind, name], about) => [
      `its image has no ${kind} ${name}`,
      update('Set another', about, '--user USER'),
    ],
  ],
  [
    /(?:host port for |listen (?:tcp|udp)\d? )\S*?:(\d+)\b.*address already in use(?:: unknown)?\.?$/s,
    ([port], { node }) => [
      `port ${port} of ${node} is in use by a program outside the swarm`,
      nextStep(`Find it on ${node}`, `ss -ltnp 'sport = :${port}'`),
    ],
  ],
  [
    ends('failed to mount local volume: (.+?)'),
    ([why], about) => [
      `a volume could not be mounted on ${about.node}`,
      update('Check the volume’s server and path, then try again', about, '--force'),
      why,
    ],
  ],
  [
    ends('failed to initialize logging driver: (.+?)'),
    ([why], { node }) => [
      'its log driver does not start',
      nextStep(`Check that ${node} reaches the log server`),
      why,
    ],
  ],
  [
    ends('sysctl "([^"]+)" is not in a separate kernel namespace'),
    ([name = ''], { service }) => [
      `services cannot set the sysctl ${name}`,
      nextStep('Remove it', sh`docker service update --sysctl-rm ${name} ${service}`),
    ],
  ],
  [
    /unhealthy container(?:: (.*))?$/s,
    ([output], about) => ['its health check failed', logs(about), output?.trim()],
  ],
  [
    /No such container: \S+$/,
    (_, { node, service }) => [
      `its container was removed, or the engine of ${node} was restarted`,
      nextStep('The service starts a new task by itself', sh`skep service ps ${service}`),
    ],
  ],
  [
    // What an engine says of containers that it finds dead when it starts.
    /non-zero exit \(255\)$/,
    (_, about) => [
      `its node ${about.node} or the engine there stopped while it ran, or its program ended with exit code 255`,
      update('If no new task has started, start one', about, '--force', {
        name: 'updateService',
        input: { cluster: about.cluster, service: about.service, forceUpdate: true },
      }),
    ],
  ],
  [
    /non-zero exit \((\d+)\)$/,
    ([code = ''], about) => [`${exits[code] ?? 'its program ended'} with exit code ${code}`, logs(about)],
  ],
];

/** What keeps a task that has not ended from running. */
const waits = ({ state, image }: Task, { node, service, reached }: About): Cause | null => {
  switch (state) {
    case 'NEW':
      return {
        ...waitsForAddress(reached),
        next: nextStep('See which networks and ports are in use', 'skep network ls; skep service ls'),
      };
    case 'ASSIGNED':
    case 'ACCEPTED':
      return toCause([
        `waits for the engine of ${node}`,
        nextStep('Check the node', sh`skep node ps ${node}`),
      ]);
    case 'PREPARING':
      return toCause([
        `its image, volumes and networks are being prepared on ${node}`,
        nextStep(
          `If it takes long, pull the image on ${node} to see why`,
          sh`docker pull ${image ?? 'IMAGE'}`,
        ),
      ]);
    case 'READY':
      return toCause([
        'waits for its restart delay, or for the task that it replaces',
        nextStep('See its other tasks', sh`skep service ps ${service}`),
      ]);
    case 'STARTING':
      return toCause([
        'waits for its first successful health check',
        nextStep('Read its last log lines', sh`skep service logs --tail 50 ${service}`),
      ]);
    default:
      return null;
  }
};

const nextStepAfterPull = (image: string, error: string, about: About): NextStep => {
  if (/unauthorized|denied|no basic auth|forbidden|toomanyrequests|rate limit/i.test(error))
    return nextStep(
      'Check the image name. If it is right, save a login for its registry',
      sh`skep registry add --update-services ${getImageRegistry(image)}`,
    );
  if (/not found|manifest unknown|no matching manifest/.test(error))
    return update('Use an image that the registry has for this node', about, '--image IMAGE');
  return nextStep(`Check that ${about.node} can pull it`, sh`docker pull ${image}`);
};

/** Docker chains errors with colons, the most general one first. */
const summarizeEngineMessage = (message: string): string => message.split(/[:.;](?:\s|$)/)[0] ?? message;

/** Null: it runs, ended as it should, or waits for a node: explain-placement.ts says why. */
export const causeOf = (task: Task, about: About): Cause | null => {
  if (hasNotEnded(task)) return waits(task, about);
  const error = task.error?.trim();
  if (!error) return null;
  if (task.endedByOomKill) return toCause(outOfMemory([], about));
  for (const [pattern, say] of rules) {
    const match = pattern.exec(error);
    if (match) return toCause(say(match.slice(1), about));
  }
  if (isPullError(error)) {
    const image = task.image ?? 'IMAGE';
    return toCause([
      `its image ${image} could not be pulled on ${about.node}`,
      nextStepAfterPull(image, error, about),
      error,
    ]);
  }
  const text = error.replace(/^starting container failed: /, '');
  return {
    summary: summarizeEngineMessage(text),
    text,
    next: nextStep('See its other tasks', sh`skep service ps ${about.service}`),
  };
};

// How an update replaces tasks: one by one, all at once, or never, where the new one needs a port that the old one holds.

import type { Warning } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import type { Cluster } from '../clusters/cluster.ts';
import { matchesAllConstraints } from '../nodes/constraints.ts';
import type { Given } from './options.ts';
import type { ServiceRead } from './read.ts';
import type { Service } from './swarm-service.ts';

type HostPort = { published: number | null; protocol: string; mode: string };

const hostPorts = (ports: readonly HostPort[]): string[] =>
  ports.flatMap(({ published, protocol, mode }) =>
    mode === 'host' && published !== null ? [`${published}/${protocol}`] : [],
  );

/**
 * Start-first lets a new task run before the old one stops. Where each node that fits runs one that has the port of the
 * host, the new one waits for ever.
 */
export const whyNeverReplaced = (
  cluster: Cluster,
  { service, tasks }: Pick<ServiceRead, 'service' | 'tasks'>,
  wanted: Given,
): Failure | null => {
  if ((wanted.updateConfig?.order ?? service.updateConfig?.order) !== 'start-first') return null;
  const held = hostPorts(service.ports);
  const kept = wanted.ports === null ? held : hostPorts(wanted.ports).filter((port) => held.includes(port));
  const taken = new Set(
    tasks.flatMap(({ state, nodeId }) => (state === 'RUNNING' && nodeId ? [nodeId] : [])),
  );
  if (kept.length === 0 || taken.size === 0) return null;
  const constraints = wanted.constraints ?? service.constraints;
  const free = [...cluster.nodes.values()].filter(
    (node) =>
      node.availability === 'ACTIVE' &&
      node.status.state === 'READY' &&
      matchesAllConstraints(constraints, node) &&
      !taken.has(node.id),
  );
  // A task of a global service has no other node to go to.
  if (free.length > 0 && service.mode !== 'GLOBAL') return null;
  // Docker often does not try such a task again when the port is free: only new ones run then.
  const isStuck = tasks.some(({ state }) => state === 'PENDING');
  return new Failure(
    'INVALID_ARGUMENT',
    `${service.name} publishes ${kept.join(', ')} on its nodes themselves and starts new tasks first, but every node that fits already runs a task with that port: the update would never end`,
    `stop old tasks first, run: skep service update --update-order stop-first ${isStuck ? '--force ' : ''}${service.name}`,
  );
};

/** Docker's default is one by one. Earlier versions of Skep wrote 0, which means all, with any other flag of the policy. */
export const allAtOnce = (
  { name, id, ...service }: Service,
  policy: 'updateConfig' | 'rollbackConfig',
): Warning[] => {
  if (service[policy]?.parallelism !== 0) return [];
  const [what, flag] =
    policy === 'updateConfig' ? ['an update', 'update'] : (['a rollback', 'rollback'] as const);
  return [
    {
      code: 'ALL_AT_ONCE',
      message: `${what} of ${name} replaces all tasks at once; to replace them one by one, run: skep service update --${flag}-parallelism 1 ${name}`,
      target: id,
    },
  ];
};

// Opens a program in a task: finds where it runs, checks who asks, and records it before anything starts.
import type { ServerChannel } from '../../../protocol/streams.ts';
import type { Holders } from '../../access/holders.ts';
import type { Requester } from '../../audit/actor.ts';
import { programName } from '../../audit/redact-record.ts';
import { type Channels, channelFailure } from '../../hosts/agents/channels.ts';
import { Failure, needsPermission } from '../../platform/failure.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { findCluster } from '../../swarm/clusters/find.ts';
import { createTaskFinder, type TaskFinderDeps } from '../logs/find-tasks.ts';
import type { RecordAccess } from '../logs/record-access.ts';
import type { ShellRequest } from './shell-request.ts';

export type OpenShell = (
  requester: Requester,
  asked: ShellRequest,
) => Promise<{
  channel: ServerChannel<'RunInTask'>;
  /** Why it ended, when it has; null: the program did. */
  failure: () => Failure | null;
}>;

/** Its promise rejects with Failure NOT_FOUND, FORBIDDEN, HOST_OFFLINE, NOT_ALLOWED, AUDIT_UNAVAILABLE. */
export const createOpenShell = ({
  holders,
  scopeOf,
  channels,
  hosts,
  recordAccess,
  ...parts
}: TaskFinderDeps &
  Pick<ClusterDeps, 'scopeOf' | 'hosts'> & {
    holders: Holders;
    channels: Channels;
    recordAccess: RecordAccess;
  }): OpenShell => {
  const findTasks = createTaskFinder(parts);
  return async (requester, { cluster, task: ref, reason, ...asked }) => {
    const { id: clusterId } = findCluster(parts.clusters, cluster, scopeOf, requester);
    const may = (permission: 'task:exec' | 'service:privileged' | 'service:engine'): boolean =>
      holders.authorize(requester.actor, permission, clusterId);
    if (!may('task:exec')) throw needsPermission('exec', 'task:exec');
    const [task] = await findTasks.find(clusterId, {
      kind: 'TASK',
      ref,
      stacks: holders.stacksOf(requester.actor),
    });
    if (!task?.isRunning)
      throw new Failure('NOT_FOUND', `task ${ref} does not run`, 'list tasks: skep service ps SERVICE');
    const host = hosts.ofMember(task.nodeId);
    if (!host)
      throw new Failure('HOST_OFFLINE', `node ${task.node} has no agent`, 'add its host: skep host add');
    await recordAccess(requester, {
      action: 'runInTask',
      clusterId,
      target: { kind: 'TASK', id: task.id, name: `${task.service}.${task.slot ?? task.node}` },
      reason: reason ?? null,
      input: { program: programName(asked.command[0] ?? ''), node: task.node, user: asked.user ?? null },
    });
    const channel = channels.open(host, {
      kind: 'RunInTask',
      ...asked,
      task: task.id,
      mayPrivileged: may('service:privileged'),
      mayControlEngine: may('service:engine'),
    });
    return { channel, failure: () => channelFailure(channel) };
  };
};

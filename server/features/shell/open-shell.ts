// Starts a program in a task. It finds the task's host, authorizes the caller and writes an audit record
// before anything runs.
import type { ServerChannel } from '../../../protocol/streams.ts';
import type { Principals } from '../../access/principals.ts';
import type { Requester } from '../../audit/actor.ts';
import { getProgramName } from '../../audit/redact-record.ts';
import { type Channels, getChannelFailure } from '../../hosts/agents/channels.ts';
import { needsPermission } from '../../operations/needs-permission.ts';
import { Failure } from '../../platform/failure.ts';
import type { ClusterDeps } from '../../swarm/clusters/deps.ts';
import { findCluster } from '../../swarm/clusters/find.ts';
import { createTaskFinder, type TaskFinderDeps } from '../logs/find-tasks.ts';
import type { RecordAccess } from '../logs/record-access.ts';
import type { ShellRequest } from './shell-request.ts';

export type OpenShell = (
  requester: Requester,
  request: ShellRequest,
) => Promise<{
  channel: ServerChannel<'RunInTask'>;
  /** Returns the failure that ended the channel, or null if the program exited by itself. */
  failure: () => Failure | null;
}>;

/**
 * The returned function rejects with Failure NOT_FOUND, FORBIDDEN, HOST_OFFLINE, NOT_ALLOWED or
 * AUDIT_UNAVAILABLE.
 */
export const createOpenShell = ({
  principals,
  scopeOf,
  channels,
  hosts,
  recordAccess,
  ...deps
}: Omit<TaskFinderDeps, 'lastKnown'> &
  Pick<ClusterDeps, 'scopeOf' | 'hosts'> & {
    principals: Principals;
    channels: Channels;
    recordAccess: RecordAccess;
  }): OpenShell => {
  // The stored state may still have a service in a stack that it has left, so it must not authorize a shell.
  const taskFinder = createTaskFinder(deps);
  return async (requester, { cluster, task: ref, reason, ...request }) => {
    const { id: clusterId } = findCluster(deps.clusters, cluster, scopeOf, requester);
    const hasPermission = (permission: 'task:exec' | 'service:privileged' | 'service:engine'): boolean =>
      principals.authorize(requester.actor, permission, clusterId);
    if (!hasPermission('task:exec'))
      throw needsPermission({ principals }, requester.actor, 'exec', 'task:exec');
    const [task] = await taskFinder.find(clusterId, {
      kind: 'TASK',
      ref,
      stacks: principals.getStackScope(requester.actor),
    });
    if (!task?.isRunning)
      throw new Failure('NOT_FOUND', `task ${ref} does not run`, 'list tasks: skep service ps SERVICE');
    const host = hosts.findByMember(task.nodeId);
    if (!host)
      throw new Failure('HOST_OFFLINE', `node ${task.node} has no agent`, 'add its host: skep host add');
    await recordAccess(requester, {
      action: 'runInTask',
      clusterId,
      target: { kind: 'TASK', id: task.id, name: `${task.service}.${task.slot ?? task.node}` },
      reason: reason ?? null,
      input: {
        program: getProgramName(request.command[0] ?? ''),
        node: task.node,
        user: request.user ?? null,
      },
    });
    const channel = channels.open(host, {
      kind: 'RunInTask',
      ...request,
      task: task.id,
      mayPrivileged: hasPermission('service:privileged'),
      mayControlEngine: hasPermission('service:engine'),
    });
    return { channel, failure: () => getChannelFailure(channel) };
  };
};

// Starts a program in a task. It finds the task's host, authorizes the caller and writes an audit record
// before anything runs.

import type { ServerChannel } from '../../../../protocol/streams.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { Requester } from '../../../audit/actor.ts';
import type { Denials } from '../../../audit/denials.ts';
import { getProgramName } from '../../../audit/redact-record.ts';
import { type Channels, getChannelFailure } from '../../../hosts/agents/channels.ts';
import { needsPermission } from '../../../operations/needs-permission.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { getApprovedAccess } from '../../../swarm/approvals/approved-findings.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findCluster } from '../../../swarm/clusters/find.ts';
import { assertNotCopied } from '../../../swarm/nodes/copied-nodes.ts';
import { createTaskFinder, type TaskFinderDeps } from '../logs/find-tasks.ts';
import type { RecordAccess } from '../logs/record-access.ts';
import {
  checkShellAccess,
  explainShellRefusal,
  getShellPlace,
  readTaskService,
  type ShellAccessDeps,
  type ShellTarget,
} from './shell-access.ts';
import type { ShellRequest } from './shell-request.ts';

export type OpenShell = (
  requester: Requester,
  request: ShellRequest,
) => Promise<{
  channel: ServerChannel<'RunInTask'>;
  /** Returns the failure that ended the channel, or null if the program exited by itself. */
  failure: () => Promise<Failure | null>;
}>;

/** Agents of all versions name the missing permission or allow list entry when they refuse host access. */
const isHostAccessRefusal = ({ code, message }: Failure): boolean =>
  code === 'NOT_ALLOWED' && /services?:(?:privileged|engine)/.test(message);

/**
 * The returned function rejects with Failure NOT_FOUND, FORBIDDEN, HOST_OFFLINE, NOT_ALLOWED or
 * AUDIT_UNAVAILABLE.
 */
export const createOpenShell = (
  deps: Omit<TaskFinderDeps, 'lastKnown'> &
    Pick<ClusterDeps, 'scopeOf'> &
    ShellAccessDeps & { channels: Channels; denials: Denials; recordAccess: RecordAccess },
): OpenShell => {
  const { principals, scopeOf, channels, hosts, denials, recordAccess } = deps;
  // The stored state may still have a service in a stack that it has left, so it must not authorize a shell.
  const taskFinder = createTaskFinder(deps);

  const findTarget = async (requester: Requester, cluster: string, ref: string): Promise<ShellTarget> => {
    const { id: clusterId } = findCluster(deps.clusters, cluster, scopeOf, {
      ...requester,
      scope: { permission: 'cluster:read', includesStackGrants: true },
    });
    const [task] = await taskFinder.find(clusterId, {
      kind: 'TASK',
      ref,
      stacks: principals.getStackScope(requester.actor, 'cluster:read', clusterId),
    });
    if (!task?.isRunning)
      throw new Failure('NOT_FOUND', `task ${ref} does not run`, 'list tasks: skep service ps SERVICE');
    assertNotCopied(deps, task.nodeId, 'so the task runs on each of them');
    const host = hosts.findByMember(task.nodeId);
    if (!host)
      throw new Failure('HOST_OFFLINE', `node ${task.node} has no agent`, 'add its host: skep host add');
    return { clusterId, task, host };
  };

  return async (requester, { cluster, task: ref, reason, ...request }) => {
    const { actor } = requester;
    const target = await findTarget(requester, cluster, ref).catch(catchFailure);
    const found = target instanceof Failure ? null : target;
    const place = found ? getShellPlace(found) : 'anywhere';
    const hasPermission = (permission: 'task:exec' | 'service:privileged' | 'service:engine'): boolean =>
      principals.authorize(actor, permission, place);
    const explainRefusal = async (): Promise<Failure | null> =>
      found && explainShellRefusal(deps, actor, found);
    if (!hasPermission('task:exec')) {
      const failure = (await explainRefusal()) ?? needsPermission(deps, actor, place, 'exec', 'task:exec');
      await denials.denied({ ...requester, action: 'exec', failure });
      throw failure;
    }
    if (target instanceof Failure) throw target;
    const { clusterId, task, host } = target;
    await recordAccess(requester, {
      action: 'runInTask',
      clusterId,
      stack: task.stack,
      target: { kind: 'TASK', id: task.id, name: `${task.service}.${task.slot ?? task.node}` },
      reason: reason ?? null,
      input: {
        program: getProgramName(request.command[0] ?? ''),
        node: task.node,
        user: request.user ?? null,
      },
    });
    const refusal = host.report?.allow.includes('RunInTask') ? null : await explainRefusal();
    if (refusal) throw refusal;
    const mayNeedApproval =
      !hasPermission('service:engine') &&
      task.stack !== null &&
      deps.approvals.listUsable(actor, clusterId, task.stack).length > 0;
    const read = mayNeedApproval ? await readTaskService(deps, target) : null;
    const { denial, findings } = checkShellAccess(deps, actor, target, read);
    const approvedAccess = denial ? {} : getApprovedAccess(findings);
    const channel = channels.open(host, {
      kind: 'RunInTask',
      ...request,
      task: task.id,
      mayPrivileged: hasPermission('service:privileged'),
      mayControlEngine: hasPermission('service:engine'),
      ...approvedAccess,
    });
    let revoked: Failure | null = null;
    if (approvedAccess.mayPrivileged && !channel.ended.aborted) {
      const unsubscribe = deps.approvals.onChange(() => {
        if (checkShellAccess(deps, actor, target, read).denial?.code !== 'FORBIDDEN') return;
        revoked = new Failure(
          'FORBIDDEN',
          `an approval that ${task.service} needs was revoked`,
          sh`see: skep stack approvals ${task.stack ?? 'STACK'}`,
        );
        channel.end();
      });
      channel.ended.addEventListener('abort', unsubscribe, { once: true });
    }
    const getFailure = async (): Promise<Failure | null> => {
      if (revoked) return revoked;
      const failure = getChannelFailure(channel);
      if (!failure || !isHostAccessRefusal(failure)) return failure;
      const { message, hint } = (await explainRefusal()) ?? failure;
      return new Failure(failure.code, message, hint);
    };
    return { channel, failure: getFailure };
  };
};

// Retires or forgets the host of a node that a decommission has removed.

import { revokeHost } from '../../hosts/actions.ts';
import type { HostDeps } from '../../hosts/deps.ts';
import { type Host, hasJoinedAnotherNode } from '../../hosts/host.ts';
import type { Run } from '../../operations/action.ts';
import type { Warning } from '../../operations/operation.ts';
import { hostSubject, withMessage } from '../../platform/finding.ts';
import { nextStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';

type Deps = Pick<HostDeps, 'hosts' | 'agentConnections' | 'commands' | 'clock'>;

const warnAboutRejoinedHost = (host: Host): Warning =>
  withMessage({
    code: 'HOST_KEPT',
    target: host.id,
    title: `host ${host.name} is not forgotten, because it has joined again as another node`,
    subjects: [hostSubject(host)],
    nextSteps: [
      nextStep(
        'To take the host out, decommission that node too',
        skep.decommission(host.report?.swarm?.nodeId ?? host.name, { forget: true }),
      ),
    ],
  });

/** Says what forgetting the host of this node does not do. */
export const warnAboutForgetting = (host: Host, nodeId: string): Warning[] => {
  if (hasJoinedAnotherNode(host, nodeId)) return [warnAboutRejoinedHost(host)];
  if (host.status !== 'CONNECTED') return [];
  return [
    withMessage({
      code: 'AGENT_REMAINS',
      target: host.id,
      title: `the agent of ${host.name} keeps running, and Skep will refuse it`,
      subjects: [hostSubject(host)],
      nextSteps: [nextStep(`Uninstall the agent on ${host.name}, or erase the machine`)],
    }),
  ];
};

/** It is safe to run again after a restart. A host that has joined again stays as it is. */
export const retireHost = async (
  deps: Deps,
  run: Run,
  { hostId, nodeId, forget }: { hostId: string; nodeId: string; forget: boolean },
): Promise<void> => {
  const { hosts, clock } = deps;
  const operationId = run.operation.id;
  const host = hosts.find(hostId);
  if (!host) return;
  if (hasJoinedAnotherNode(host, nodeId)) return forget ? run.warn(warnAboutRejoinedHost(host)) : undefined;
  if (!host.retiredAt) await hosts.change(hostId, { retiredAt: clock.now() }, operationId);
  if (!forget) return;
  await run.step('forget', hostId, async () => {
    // The agent could connect at any moment, so it is locked out first.
    if (!host.revokedAt) await revokeHost(deps, hostId, operationId);
    await hosts.remove(hostId, { operationId });
    run.changed(nodeId, [{ path: 'host', old: host.name, new: null }]);
  });
};

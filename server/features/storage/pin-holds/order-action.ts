// The audited action that orders the managers' agents to hold the pins of Down nodes. Only the server starts it.

import { z } from 'zod';
import { toCommandFailure } from '../../../hosts/agents/command-result.ts';
import { getHostNodeId, type Host } from '../../../hosts/host.ts';
import { type AnyAction, defineAction, type Run } from '../../../operations/action.ts';
import { waitFor } from '../../../operations/wait.ts';
import { Failure } from '../../../platform/failure.ts';
import type { ClusterDeps } from '../../../swarm/clusters/deps.ts';
import { findWritableCluster } from '../../../swarm/clusters/find.ts';
import { hasPinHoldOrder } from '../../../swarm/services/data/pins/hold-support.ts';

type OrderDeps = Pick<ClusterDeps, 'hosts' | 'commands'> & Parameters<typeof findWritableCluster>[0];

const reportTimeoutMs = 10_000;

/** @throws Failure HOST_OFFLINE, NOT_MANAGER, OUTCOME_UNKNOWN, or the agent's failure. */
const orderHost = async (
  { hosts, commands }: OrderDeps,
  run: Run,
  cluster: string,
  host: Host,
): Promise<void> => {
  const nodeId = getHostNodeId(host);
  if (nodeId === null) throw new Failure('NOT_MANAGER', `${host.name} is no longer a manager`);
  const body = { kind: 'HoldPins', cluster, nodeId } as const;
  const result = await commands.execute({ run, hostId: host.id, step: `order:${host.id}`, body });
  if (result.outcome === 'FAILED' || result.outcome === 'REFUSED') throw toCommandFailure(result);
  const isReported = async (): Promise<true | null> => hasPinHoldOrder(hosts.find(host.id) ?? host) || null;
  if (
    !(await waitFor(run, isReported, {
      timeoutMs: run.clock.workTimeoutMs(reportTimeoutMs),
      intervalMs: 100,
    }))
  )
    throw new Failure('OUTCOME_UNKNOWN', `the agent of ${host.name} has not confirmed that it holds pins`);
};

export const orderPinHoldsAction = (deps: OrderDeps): AnyAction =>
  defineAction({
    name: 'orderPinHolds',
    permission: 'node:label',
    implies: [],
    traits: { stackAccess: 'none' },
    writes: null,
    input: z.object({ cluster: z.string(), hosts: z.array(z.string()) }),
    resolve: async ({ cluster, hosts }, requester) => {
      const { id: clusterId } = findWritableCluster(deps, cluster, requester);
      return {
        clusterId,
        plan: { clusterId },
        targets: hosts.map((id) => ({ kind: 'HOST', id, name: deps.hosts.find(id)?.name ?? id })),
        // The order changes nothing that another operation reads, and must not make a user's request wait.
        locks: [],
      };
    },
    validate: async () => {},
    execute: (run, { clusterId }) =>
      run.forEachTarget(async ({ id }) => {
        const host = deps.hosts.find(id ?? '');
        if (host) await orderHost(deps, run, clusterId, host);
      }),
  });

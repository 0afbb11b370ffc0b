// The audited action that releases a held pin once the host's own agent confirms that the old task has stopped. The
// managers' agents cannot ask the host, so they wait longer for an orphaned, rejected or deleted task.

import { z } from 'zod';
import { isPinHeld, pinLabelValue, toPinLabel } from '../../../../shared/service-pins.ts';
import { getHostNodeId } from '../../../hosts/host.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { toNodeTargets } from '../../../operations/writes.ts';
import type { NodeObservation } from '../../../swarm/clusters/observe/observation.ts';
import { readRunningTasks } from '../../../swarm/membership/leftover-tasks.ts';
import { resolveService } from '../../../swarm/services/deps.ts';
import { hasNotEnded } from '../../../swarm/tasks/tasks.ts';
import type { PinHoldDeps } from './deps.ts';

/** The release of another pin on the same node changes its version too. */
const maxAttempts = 5;

type HeldPin = { clusterId: string; serviceId: string; nodeId: string };

/**
 * Nothing can start on a held node but a task that it has already. So if all its tasks have ended and no container
 * runs, there is no writer for as long as the node keeps its version, which also changes when it goes Down.
 * @returns the node as it was throughout the check, or null if the pin is not to be released.
 * @throws Failure if an agent does not respond or does not allow it.
 */
export const validateRelease = async (
  deps: PinHoldDeps,
  { clusterId, serviceId, nodeId }: HeldPin,
): Promise<{ node: NodeObservation; serviceName: string } | null> => {
  const host = deps.hosts.findByMember(nodeId);
  if (!host || host.quarantine || getHostNodeId(host) !== nodeId) return null;
  deps.change.assertAllowed(clusterId);
  const readNode = async (): Promise<NodeObservation | undefined> =>
    (await deps.read.fresh(clusterId)).nodes.find(({ id }) => id === nodeId);
  const node = await readNode();
  const read = node?.status.state === 'READY' && (await deps.services.one(clusterId, serviceId));
  if (!node || !read || !isPinHeld(node.labels, read.service.name)) return null;
  if (read.tasks.some((task) => task.nodeId === nodeId && hasNotEnded(task))) return null;
  const containers = (await readRunningTasks(deps, host))?.tasks;
  // A removed service with the same name has another id, but the same volumes.
  const label = toPinLabel(read.service.name);
  if (!containers || containers.some(({ serviceName }) => toPinLabel(serviceName) === label)) return null;
  return (await readNode())?.version === node.version ? { node, serviceName: read.service.name } : null;
};

/** @returns whether it has released the pin. */
const tryRelease = async (deps: PinHoldDeps, run: Run, pin: HeldPin): Promise<boolean> => {
  const confirmed = await validateRelease(deps, pin);
  if (!confirmed) return false;
  const { node, serviceName } = confirmed;
  const change = {
    setLabels: [{ key: toPinLabel(serviceName), value: pinLabelValue }],
    ifVersion: node.version,
    stepKey: String(node.version),
  };
  const hasChanged = ({ version }: NodeObservation): boolean => version !== node.version;
  return Boolean(await deps.change.apply(run, pin.clusterId, node.id, change, hasChanged));
};

export const releaseHeldPinAction = (deps: PinHoldDeps) =>
  defineAction({
    name: 'releaseHeldPin',
    permission: 'node:label',
    implies: [],
    traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never' },
    input: z.object({ cluster: z.string(), service: z.string(), node: z.string() }),
    // A deployment holds the lock of the service while it waits for this release.
    resolve: async (input, requester) => ({
      ...(await resolveService(deps, input, requester, { nodeId: input.node })),
      locks: [],
    }),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: ({ nodeId }) => ({ nodes: { targets: toNodeTargets([nodeId]) } }),
    validate: async () => ({ effect: noEffect }),
    execute: (run, pin) =>
      run.forEachTarget(async (target) => {
        for (let attempt = 0; attempt < maxAttempts; attempt += 1)
          if (await tryRelease(deps, run, pin)) return;
        markUnchanged(run, target);
      }),
  });

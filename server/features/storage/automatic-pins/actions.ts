// The audited actions with which a fully protected cluster changes pins. Only the server starts them.

import { z } from 'zod';
import type { AnyAction, ResolvedAction, Run } from '../../../operations/action.ts';
import { defineAction } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { noEffect } from '../../../operations/task-effect.ts';
import { markUnchanged } from '../../../operations/unchanged.ts';
import { findWritableCluster, getWritableCluster } from '../../../swarm/clusters/find.ts';
import { listHostNames, listPinNodes } from '../../../swarm/services/data/pins/labels.ts';
import type { PinPlan } from '../../../swarm/services/data/pins/resolve.ts';
import { resolvePinTarget } from '../../../swarm/services/data/pins/resolve.ts';
import { addAutomaticPin } from './add-pin.ts';
import type { PinChange } from './plan.ts';
import { removeAutomaticPin } from './remove-pin.ts';
import { restorePinLabel } from './restore-label.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { validatePinChange } from './validate.ts';

/** Validation fills in the last two. `change` stays null if the state has changed since the action was started. */
type Plan = PinPlan & { change: PinChange | null; serviceVersion: number };

const actionNames: readonly PinChange['action'][] = [
  'addAutomaticPin',
  'removeAutomaticPin',
  'restorePinLabel',
];

const execute = async (deps: AutomaticPinDeps, run: Run, target: Target, plan: Plan): Promise<void> => {
  const { change } = plan;
  if (!change) return markUnchanged(run, target);
  if (change.action === 'addAutomaticPin') return addAutomaticPin(deps, run, target, { ...plan, ...change });
  if (change.action === 'removeAutomaticPin')
    return removeAutomaticPin(deps, run, target, { ...plan, ...change });
  return restorePinLabel(deps, run, target, plan, change.nodeIds);
};

export const createAutomaticPinActions = (deps: AutomaticPinDeps): AnyAction[] =>
  actionNames.map((actionName) =>
    defineAction({
      name: actionName,
      permission: 'service:write',
      implies: ['node:label'],
      traits: { stackAccess: 'none', outOfService: null, waitsForTasks: 'never', writesPins: true },
      writesServerData: true,
      input: z.object({ cluster: z.string(), service: z.string() }),
      resolve: async ({ cluster, service }, requester): Promise<ResolvedAction<Plan>> => {
        const resolved = await resolvePinTarget(deps, findWritableCluster(deps, cluster, requester), service);
        return { ...resolved, plan: { ...resolved.plan, change: null, serviceVersion: 0 } };
      },
      isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
      writes: ({ clusterId, name, change }, { targets }) => {
        const hostIds =
          change?.action === 'addAutomaticPin' ? [change.hostId] : deps.pins.find(clusterId, name)?.hostIds;
        return { nodes: { targets: listPinNodes(deps, clusterId, name, hostIds) }, services: { targets } };
      },
      validate: async (plan, { targets }) => {
        const { clusterId, name } = plan;
        const isProtected = getWritableCluster(deps, clusterId).protection === 'FULL';
        const result = isProtected ? await validatePinChange(deps, clusterId, name) : null;
        // A service that was created again since has another lock.
        const isLocked = (result?.read?.service.id ?? null) === targets[0]?.id;
        if (result?.change.action !== actionName || !isLocked) return { effect: noEffect };
        plan.change = result.change;
        plan.serviceVersion = result.read?.service.version ?? 0;
        plan.previous = listHostNames(deps, deps.pins.find(clusterId, name)?.hostIds ?? []);
        return { effect: noEffect, warnings: result.warnings };
      },
      execute: (run, plan) => run.forEachTarget((target) => execute(deps, run, target, plan)),
    }),
  );

// Removes an automatic pin that its service no longer needs, or whose tie has ended.

import { hasPin } from '../../../../shared/service-pins.ts';
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { requireCluster } from '../../../swarm/clusters/find.ts';
import { applyPinToSpec, readTarget, recordPinChange } from '../../../swarm/services/data/pins/apply-pin.ts';
import { writePinLabels } from '../../../swarm/services/data/pins/labels.ts';
import { listOverbookedPinNodes } from '../../../swarm/services/data/pins/overbooked-nodes.ts';
import type { PinPlan } from '../../../swarm/services/data/pins/resolve.ts';
import { overwritePreviousPin } from '../../../swarm/services/data/pins/write-spec.ts';
import { type AutomaticPinDeps, mustOverwritePreviousPin } from './validate.ts';
import { warnAboutRemovedPin } from './warnings.ts';

export const removeAutomaticPin = async (
  deps: AutomaticPinDeps,
  run: Run,
  target: Target,
  plan: PinPlan & { hasTieEnded?: boolean },
): Promise<void> => {
  const { clusterId, name } = plan;
  const pin = deps.pins.find(clusterId, name);
  const read = await readTarget(deps, plan, target);
  const hasConstraint = read !== null && hasPin(read.stored.spec);
  const overwritesPrevious = read !== null && mustOverwritePreviousPin(deps, read, plan);
  // Without its label, a stack file that has the constraint would deploy a service that finds no node.
  const mayBeInFile =
    pin?.outsideSpec !== undefined && (read === null || hasConstraint || overwritesPrevious);
  // Docker may still roll the service back to the spec with the constraint.
  const mayReturn = !hasConstraint && !overwritesPrevious && hasPin(read?.stored.previous ?? {});
  // With the labels first, Swarm would stop the tasks.
  if (read && hasConstraint) await applyPinToSpec(deps, run, target, clusterId, read, 0);
  if (overwritesPrevious) await overwritePreviousPin(deps, run, clusterId, read, 0);
  await deps.pins.save({ clusterId, serviceName: name, hostIds: [] });
  recordPinChange(run, target, plan, []);
  const mayStopTasks =
    listOverbookedPinNodes(deps, requireCluster(deps.clusters, clusterId), name, []).length > 0;
  if (!mayBeInFile && !mayReturn && !mayStopTasks) await writePinLabels(deps, run, clusterId, name);
  if (read) run.warn(warnAboutRemovedPin(read.service, plan.hasTieEnded));
};

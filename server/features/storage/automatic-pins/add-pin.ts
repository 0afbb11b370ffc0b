// Adds an automatic pin, or writes the constraint of a pin again after another tool has dropped it.

import { hasPin } from '../../../../shared/service-pins.ts';
import type { Run } from '../../../operations/action.ts';
import type { Target } from '../../../operations/operation.ts';
import { Failure, ignoreFailure } from '../../../platform/failure.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import { applyPinToSpec, recordPinChange } from '../../../swarm/services/data/pins/apply-pin.ts';
import { listOccupiedNodeIds } from '../../../swarm/services/data/pins/data-places.ts';
import { listHostNames, writePinLabels } from '../../../swarm/services/data/pins/labels.ts';
import type { PinPlan } from '../../../swarm/services/data/pins/resolve.ts';
import { requireService } from '../../../swarm/services/deps.ts';
import type { ServiceRead } from '../../../swarm/services/read.ts';
import type { AutomaticPinDeps } from './validate.ts';
import { warnAboutAddedPins } from './warnings.ts';

/** Returns what to record if the file or the tool that deploys the service lacks the constraint. */
const describeOutsideSpec = async (
  { versions }: AutomaticPinDeps,
  clusterId: string,
  { service }: ServiceRead,
  isRestored: boolean,
): Promise<{ hasDroppedPin: boolean } | null> => {
  const stack = getStackName(service);
  if (isRestored) return { hasDroppedPin: true };
  if (stack === null) return null;
  const history = await versions.list({ clusterId, kind: 'STACK', name: stack });
  return history.some(({ cause }) => cause === 'DEPLOY') ? null : { hasDroppedPin: false };
};

/** @throws Failure CHANGED_BY_OTHERS if the constraint could now replace a task or disturb an update. */
const assertUndisturbed = (read: ServiceRead, { nodeId, serviceVersion }: AddPlan): void => {
  if (hasPin(read.stored.spec)) return;
  if (read.service.version !== serviceVersion || listOccupiedNodeIds(read).some((id) => id !== nodeId))
    throw new Failure('CHANGED_BY_OTHERS', `${read.service.name} changed or moved while Skep was pinning it`);
};

/** `serviceVersion` is that of the validation. */
type AddPlan = PinPlan & { hostId: string; nodeId: string; tie?: string; serviceVersion: number };

export const addAutomaticPin = async (
  deps: AutomaticPinDeps,
  run: Run,
  target: Target,
  plan: AddPlan,
): Promise<void> => {
  const { clusterId, name, hostId } = plan;
  const key = { clusterId, serviceName: name };
  const readService = (): Promise<ServiceRead> => requireService(deps, clusterId, target.id ?? '', [target]);
  const isNew = plan.previous.length === 0;
  const before = await readService();
  assertUndisturbed(before, plan);
  const outsideSpec = await describeOutsideSpec(deps, clusterId, before, !isNew);
  const isAutomatic = isNew || deps.pins.find(clusterId, name)?.isAutomatic;
  await deps.pins.save({ ...key, hostIds: [hostId], ...(isAutomatic && { isAutomatic, tie: plan.tie }) });
  try {
    // With the constraint first, Swarm would stop the task on a node that lacks the label.
    await writePinLabels(deps, run, clusterId, name);
    const current = await readService();
    assertUndisturbed(current, plan);
    await applyPinToSpec(deps, run, target, clusterId, current, 1);
  } catch (error) {
    // A record without its constraint would be reported as a pin that someone has dropped.
    const after = isNew && error instanceof Failure ? await readService().catch(ignoreFailure) : null;
    if (after && !hasPin(after.stored.spec)) {
      await deps.pins.save({ ...key, hostIds: [] });
      await writePinLabels(deps, run, clusterId, name).catch(ignoreFailure);
    }
    throw error;
  }
  const hostNames = listHostNames(deps, [hostId]);
  recordPinChange(run, target, plan, hostNames);
  warnAboutAddedPins([{ ...before.service, hostName: hostNames.join(), tie: plan.tie }]).forEach(run.warn);
  if (!outsideSpec) return;
  const { service } = await readService();
  await deps.pins.save({
    ...key,
    hostIds: [hostId],
    outsideSpec: { ...outsideSpec, serviceVersion: service.version },
  });
};

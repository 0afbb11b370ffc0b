// The unpinService action: removes the constraint, the record and the labels of a pin.

import * as z from 'zod';
import { hasPin, removePin } from '../../../../../shared/service-pins.ts';
import { defineAction, type ValidationWithEffect } from '../../../../operations/action.ts';
import { defineMutation } from '../../../../operations/mutation.ts';
import { noEffect } from '../../../../operations/task-effect.ts';
import { markUnchanged, predictUnchanged } from '../../../../operations/unchanged.ts';
import { mergeGuards } from '../../../../operations/validation.ts';
import { nextStep } from '../../../../platform/next-step.ts';
import { referenceSchema } from '../../../../platform/reference-schema.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { findWritableCluster, getWritableCluster, requireCluster } from '../../../clusters/find.ts';
import { toImpactService } from '../../../nodes/impact/state.ts';
import { predictSpecChanges } from '../../plan/service-effect.ts';
import { isStuck } from '../../rollout/stuck.ts';
import {
  applyPinToSpec,
  checkPinWrites,
  findPinWaitReason,
  readTarget,
  recordPinChange,
} from './apply-pin.ts';
import { listDataPlaces, listOccupiedNodeIds } from './data-places.ts';
import { listHeldNodes } from './hold-wait.ts';
import { listHostNames, listPinNodes, writePinLabels } from './labels.ts';
import { checkOverbookedNodes } from './overbooked-nodes.ts';
import { listExclusiveMounts } from './replica-limit.ts';
import { type PinDeps, resolvePinTarget } from './resolve.ts';
import { warnOfRestart } from './side-effects.ts';
import { formatData, type PinSubject, toDataFinding } from './validate-pin.ts';

export const unpinServiceMutation = defineMutation(
  'unpinService',
  'service:write',
  z.object({ cluster: referenceSchema, service: referenceSchema }),
  ['node:label'],
);

/** Whether Skep would pin the service again unless it remembers the unpin. */
const optsOut = ({ cluster, read }: PinSubject): boolean =>
  cluster.protection === 'FULL' &&
  read !== null &&
  toImpactService(read.service.id, read.stored.spec).mounts.some(({ holdsData }) => holdsData);

/** A task that waits for its host starts elsewhere at once, which is a safety check. Any other may do so later. */
const validateUnpin = async (deps: PinDeps, subject: PinSubject): Promise<ValidationWithEffect> => {
  const { cluster, name, read } = subject;
  if (!read || !hasPin(read.stored.spec)) return { effect: noEffect };
  const { service, stored, tasks } = read;
  const places = listDataPlaces(deps.dataTracker, cluster, name, read).filter(
    ({ content }) => content === 'DATA',
  );
  const occupiedIds = listOccupiedNodeIds(read);
  const isWaiting = tasks.some(
    ({ nodeId, desiredState }) => nodeId === null && ['READY', 'RUNNING'].includes(desiredState),
  );
  const missed = isWaiting
    ? places.filter(({ nodeId, move }) => !occupiedIds.includes(move?.nodeId ?? nodeId))
    : [];
  const now = toDataFinding(
    subject,
    `${name} would start without its data`,
    `waits for its host, and would start on another node without its data: ${formatData(missed)}`,
  );
  const later = toDataFinding(
    subject,
    `${name} may later start without its data`,
    `may start on another node at its next restart, without its data: ${formatData(places)}`,
  );
  const needsOneWriter = places.length > 0 && listExclusiveMounts(stored.spec).length > 0;
  const twoWritersTitle = `two tasks of ${name} may write to the same data`;
  const [heldNode] = needsOneWriter ? listHeldNodes(cluster.nodes, service) : [];
  const endOfHold = heldNode && {
    ...toDataFinding(
      subject,
      twoWritersTitle,
      `may start on ${heldNode.hostname} while its old task there still writes, because the hold ends with the pin`,
    ),
    nextSteps: [nextStep('Unpin it when the old task has stopped. See its tasks', skep.listTasks(name))],
  };
  if (deps.pins.find(cluster.id, name)?.tie !== undefined) {
    const detail =
      'stays on its node, but after a network cut, its new task may start while the old one still writes';
    const finding = toDataFinding(subject, twoWritersTitle, detail);
    return {
      guards: endOfHold ? [{ guard: 'LOCAL_DATA', ...endOfHold }] : [],
      warnings: [
        ...(needsOneWriter && !endOfHold
          ? [{ code: 'TWO_WRITERS' as const, target: service.id, ...finding }]
          : []),
        ...warnOfRestart(deps, cluster.id, read),
      ],
      effect: noEffect,
    };
  }
  const change = {
    current: { id: service.id, spec: stored.spec, tasks },
    spec: removePin(stored.spec),
    replacesAll: false,
  };
  return {
    guards:
      missed.length > 0
        ? [
            {
              guard: 'LOCAL_DATA',
              ...now,
              nextSteps: [
                nextStep('Bring the host with its data back first. See what it needs', skep.listProblems()),
              ],
            },
          ]
        : [],
    warnings: [
      ...(missed.length === 0 && places.length > 0
        ? [{ code: 'LOCAL_DATA' as const, target: service.id, ...later }]
        : []),
      ...(endOfHold ? [{ code: 'TWO_WRITERS' as const, target: service.id, ...endOfHold }] : []),
      ...warnOfRestart(deps, cluster.id, read),
    ],
    effect: await predictSpecChanges(deps, cluster, [change], []),
  };
};

export const unpinServiceAction = (deps: PinDeps) =>
  defineAction({
    ...unpinServiceMutation,
    traits: {
      stackAccess: 'object',
      outOfService: null,
      waitsForTasks: 'never',
      excludesLegacyKeys: true,
      writesPins: true,
    },
    writesServerData: true,
    namedTargets: ({ service }) => [{ kind: 'SERVICE', name: service }],
    resolve: async ({ cluster, service }, requester) =>
      resolvePinTarget(deps, findWritableCluster(deps, cluster, requester), service),
    interrupts: isStuck(deps),
    isReachable: ({ clusterId }) => deps.services.reachable(clusterId),
    writes: ({ clusterId, name }, { targets }) => ({
      nodes: { targets: listPinNodes(deps, clusterId, name) },
      services: { targets },
    }),
    findWaitReason: async (plan, { targets }) =>
      findPinWaitReason(deps, await readTarget(deps, plan, targets[0]), []),
    validate: async (plan, operation) => {
      const { clusterId, name } = plan;
      await deps.change.readForChange(clusterId);
      const read = await readTarget(deps, plan, operation.targets[0]);
      const subject = { cluster: getWritableCluster(deps, clusterId), name, read };
      plan.previous = listHostNames(deps, deps.pins.find(clusterId, name)?.hostIds ?? []);
      const { isUnchanged, warnings } = checkPinWrites(deps, operation.actor, subject, [], operation.dryRun);
      plan.isUnchanged = isUnchanged && (!optsOut(subject) || deps.pins.hasOptOut(clusterId, name));
      if (plan.isUnchanged && read) predictUnchanged(operation, [read.service]);
      const result = await validateUnpin(deps, subject);
      const overbooked = checkOverbookedNodes(deps, subject.cluster, name, []);
      return {
        ...result,
        guards: mergeGuards([...(result.guards ?? []), ...overbooked.guards]),
        warnings: [...(result.warnings ?? []), ...overbooked.warnings, ...warnings],
      };
    },
    execute: (run, plan) =>
      run.forEachTarget(async (target) => {
        const { clusterId, name } = plan;
        if (plan.isUnchanged) return markUnchanged(run, target);
        const read = await readTarget(deps, plan, target);
        // With the labels first, Swarm would stop the tasks.
        if (read) await applyPinToSpec(deps, run, target, clusterId, read, 0);
        const isOptOut = optsOut({ cluster: requireCluster(deps.clusters, clusterId), name, read });
        await deps.pins.save({ clusterId, serviceName: name, hostIds: [], isOptOut });
        recordPinChange(run, target, plan, []);
        await writePinLabels(deps, run, clusterId, name);
      }),
  });

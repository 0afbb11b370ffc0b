// Previews the effect of a drain on running tasks, based on a new read, before anything is changed.

import { formatNames } from '../../../shared/format-names.ts';
import type { Warning } from '../../operations/operation.ts';
import { compareServiceImpacts, type ServiceImpact } from '../../operations/service-impact.ts';
import type { TaskEffect } from '../../operations/task-effect.ts';
import { catchFailure, Failure } from '../../platform/failure.ts';
import { nodeSubject } from '../../platform/finding.ts';
import { mapInSlices } from '../../platform/time-slices.ts';
import type { NodeObservation } from '../clusters/observe/observation.ts';
import { buildClusterModel, type ClusterModel } from './impact/cluster-model.ts';
import type { DrainOptions } from './impact/displace.ts';
import { analyzeChange, type ImpactAnalysis } from './impact/impact.ts';
import { toDrainEffect, warnAboutLocalData } from './impact/warnings.ts';
import { asRemoved, findInterimMoves } from './node-effect.ts';
import { toNodeReference } from './node-reference.ts';
import type { StandaloneContainers, WorkloadReader } from './workload.ts';

type Batches = readonly (readonly NodeObservation[])[];

const warnAboutStandaloneContainers = (
  { id, hostname }: NodeObservation,
  found: StandaloneContainers | null,
): Warning[] =>
  found === null
    ? [
        {
          code: 'CONTAINERS_UNKNOWN',
          message: `no agent reports which containers without a service run on ${hostname}; a drain does not move them`,
          target: id,
          title: `containers without a service may stay on ${hostname}`,
          subjects: [nodeSubject({ id, hostname }, 'has no agent that reports its containers')],
        },
      ]
    : found.standalone === 0
      ? []
      : [
          {
            code: 'CONTAINERS_STAY',
            message: `${found.standalone} running ${found.standalone === 1 ? 'container without a service stays' : 'containers without a service stay'} on ${hostname}: ${formatNames(found.names, 10, found.standalone)}`,
            target: id,
            title: `containers without a service stay on ${hostname}`,
            subjects: [
              nodeSubject(
                { id, hostname },
                `keeps running ${formatNames(found.names, 10, found.standalone)}`,
              ),
            ],
          },
        ];

/** Keeps the worse fate, and adds up the tasks and the data. */
const mergeServiceImpacts = (a: ServiceImpact, b: ServiceImpact): ServiceImpact => {
  const worse = compareServiceImpacts(a, b) < 0 ? a : b;
  const jointVolumes = a.jointVolumes ?? b.jointVolumes;
  return {
    ...worse,
    minRunning: Math.min(a.minRunning, b.minRunning),
    tasksStopping: a.tasksStopping + b.tasksStopping,
    tasksMoving: a.tasksMoving + b.tasksMoving,
    tasksUnplaced: Math.max(a.tasksUnplaced, b.tasksUnplaced),
    localData: [...a.localData, ...b.localData],
    droppedData: [...(a.droppedData ?? []), ...(b.droppedData ?? [])],
    hasTwoWriters: Boolean(a.hasTwoWriters || b.hasTwoWriters),
    ...(jointVolumes && { jointVolumes }),
    staysDown: Boolean(a.staysDown || b.staysDown),
    isStopped: Boolean(a.isStopped || b.isStopped),
    reason: worse.reason ?? a.reason ?? b.reason,
    unchecked: [...new Set([...a.unchecked, ...b.unchecked])],
  };
};

/** Analyzes each batch against the current state. Tasks that earlier batches have moved are not followed. */
const analyzeBatches = async (
  model: ClusterModel,
  batches: Batches,
  options: DrainOptions,
): Promise<ImpactAnalysis> => {
  const isBrief = batches.length > 20;
  const services = new Map<string, ServiceImpact>();
  await mapInSlices(batches, async (batch) => {
    const change = { kind: 'DRAIN', nodeIds: batch.map(({ id }) => id), ...options } as const;
    for (const service of (await analyzeChange(model, change, isBrief)).services) {
      const earlier = services.get(service.serviceId);
      services.set(service.serviceId, earlier ? mergeServiceImpacts(earlier, service) : service);
    }
  });
  const unchanged = await analyzeChange(model, { kind: 'DRAIN', nodeIds: [] });
  return { ...unchanged, services: [...services.values()].sort(compareServiceImpacts) };
};

/**
 * Returns the effect of draining one batch of nodes after the other, each of which returns before
 * the next. A failed read yields null values and a warning.
 * @param nodes all nodes of the cluster.
 */
export const previewRoll = async (
  workload: WorkloadReader,
  clusterId: string,
  nodes: readonly NodeObservation[],
  batches: Batches,
  options: DrainOptions = {},
): Promise<TaskEffect> => {
  const targets = batches.flat();
  const targetIds = targets.map(({ id }) => id);
  const [state, standaloneByNode] = await Promise.all([
    workload.readImpactState(clusterId, nodes, targetIds).catch(catchFailure),
    Promise.all(targets.map(async (node) => ({ node, found: await workload.standalone(node.id) }))),
  ]);
  const counts = standaloneByNode.flatMap(({ found }) => (found === null ? [] : [found.standalone]));
  const standaloneContainers =
    counts.length === standaloneByNode.length ? counts.reduce((sum, count) => sum + count, 0) : null;
  const containerWarnings = standaloneByNode.flatMap(({ node, found }) =>
    warnAboutStandaloneContainers(node, found),
  );
  const requested = options.isTemporary ? {} : { nodes: targets.map(asRemoved) };
  if (state instanceof Failure) {
    const message = `Skep could not read what runs there: ${state.message}`;
    return {
      standaloneContainers,
      warnings: [
        { code: 'PREVIEW_INCOMPLETE', dataRisk: 'UNKNOWN', message, target: null },
        ...containerWarnings,
      ],
      analysis: null,
      requested,
    };
  }
  const model = await buildClusterModel(state);
  const analysis = await analyzeBatches(model, batches, options);
  // A graceful drain checks each node again before it moves a task.
  const together = options.graceful ? [] : batches.filter((batch) => batch.length > 1).flat();
  const interimMoves = await findInterimMoves(model, together.map(asRemoved), analysis.services);
  const { warnings } = toDrainEffect(
    analysis,
    options,
    targets.map((node) => ({ id: node.id, reference: toNodeReference(node, nodes) })),
  );
  return {
    standaloneContainers,
    warnings: [
      ...warnAboutLocalData({ services: interimMoves }).filter(({ code }) => code === 'LOCAL_DATA'),
      ...warnings,
      ...containerWarnings,
    ],
    analysis,
    hasUnknownMounts: state.hasUnknownMounts,
    requested,
  };
};

/** Like `previewRoll`, for nodes that are all drained in the end. */
export const previewDrain = (
  workload: WorkloadReader,
  clusterId: string,
  nodes: readonly NodeObservation[],
  targets: readonly NodeObservation[],
  options: DrainOptions = {},
): Promise<TaskEffect> => previewRoll(workload, clusterId, nodes, [targets], options);

// The setNodeAvailability action sets nodes to active, pause or drain, or withdraws the caller's request. It completes
// when a manager shows the change; drainNodes also waits for the tasks. An activation first waits for old tasks that
// write data.
// https://docs.docker.com/engine/swarm/manage-nodes/#change-node-availability

import * as z from 'zod';
import type { Actor } from '../../audit/actor.ts';
import type { AvailabilityRequest } from '../../hosts/host.ts';
import {
  defineAction,
  type ResolvedAction,
  type Run,
  type ValidationWithEffect,
} from '../../operations/action.ts';
import { optional } from '../../operations/input.ts';
import { defineMutation } from '../../operations/mutation.ts';
import type { Operation, Target, Warning } from '../../operations/operation.ts';
import { skipTarget } from '../../operations/skip-targets.ts';
import { noEffect } from '../../operations/task-effect.ts';
import { markUnchanged, predictUnchanged } from '../../operations/unchanged.ts';
import { nodeSubject, withMessage } from '../../platform/finding.ts';
import { viewStep } from '../../platform/next-step.ts';
import { skep } from '../../platform/steps/skep.ts';
import { getStrictestAvailability } from '../clusters/availability-requests.ts';
import type { Availability, NodeObservation } from '../clusters/observe/observation.ts';
import type { NodeUpdater } from './change.ts';
import { checkLastActiveNode, type DrainGuards } from './drain-guards.ts';
import { assertExpectedValues } from './expected-values.ts';
import { type NodeEffectDeps, predictNodeEffect } from './node-effect.ts';
import { toNodeReference } from './node-reference.ts';
import { conditionalNodesInputSchema, requireNodes, resolveNodes, toNamedNodeTargets } from './plan.ts';
import { previewDrain } from './preview.ts';
import type { FindNodes } from './reference.ts';
import { warnOfEndedRequests, warnOfRemainingRequests } from './request-warnings.ts';
import { setAvailability, withdrawRequests } from './requests.ts';
import { createResponseCheck, type RespondingDeps } from './responding-nodes.ts';
import {
  assertStillShared,
  joinSharedDrain,
  listUnsharedNodes,
  type SharedDrainPlan,
  shareMaintainedNodes,
} from './shared-drain.ts';

/** Checks nodes for old tasks that write to the same data as a task that their activation would start. */
export type OldWriterCheck = {
  /**
   * A node that is Down stops no task, so this does not wait for it.
   * @returns false if the operation was cancelled meanwhile.
   * @throws Failure TASKS_RUNNING if an old task outlasts its grace period, or CLUSTER_UNREACHABLE if the services
   * cannot be read in time.
   */
  waitUntilStopped(run: Run, clusterId: string, nodeId: string): Promise<boolean>;
  /** Warns of those nodes that are Down. */
  listWarnings(clusterId: string, nodes: readonly NodeObservation[]): Warning[];
};

const inputSchema = conditionalNodesInputSchema
  .extend({ availability: z.enum(['ACTIVE', 'PAUSE', 'DRAIN']), withdraw: optional(z.boolean(), false) })
  .refine(({ availability, withdraw }) => !withdraw || availability === 'ACTIVE', {
    message: 'can only be used with the availability ACTIVE',
    path: ['withdraw'],
  });

/** `activates` is set by the validation of a withdrawal. */
type Plan = SharedDrainPlan & { availability: Availability; withdraw?: true; activates?: boolean };

/** A script that activates a node before its reboot has ended goes on to drain the next one. */
const warnOfSilentNodes = async (
  deps: RespondingDeps,
  nodes: readonly NodeObservation[],
): Promise<Warning[]> => {
  const isResponding = createResponseCheck(deps);
  const isUp = await Promise.all(nodes.map((node) => node.status.state !== 'DOWN' && isResponding(node)));
  return nodes
    .filter((_, index) => !isUp[index])
    .map((node) =>
      withMessage({
        code: 'NODE_NOT_RESPONDING',
        target: node.id,
        title: `${node.hostname} does not respond, so it may not take tasks yet`,
        subjects: [nodeSubject(node)],
        nextSteps: [viewStep('Wait until it is healthy before you drain another node', skep.listNodes())],
      }),
    );
};

export const setNodeAvailabilityMutation = defineMutation(
  'setNodeAvailability',
  'node:availability',
  inputSchema,
);

export const setNodeAvailabilityAction = ({
  find,
  change,
  guards,
  oldWriters,
  ...deps
}: NodeEffectDeps &
  RespondingDeps & {
    find: FindNodes;
    change: NodeUpdater;
    guards: DrainGuards;
    oldWriters: OldWriterCheck;
  }) => {
  /** A running maintenance or decommission takes its own request back, even if it has the same actor. */
  const isRequestOf =
    ({ id }: Actor) =>
    ({ actor, operationId }: AvailabilityRequest): boolean =>
      actor.id === id && !guards.findOpen(operationId);

  const listRemaining = ({ actor }: Operation, { clusterId, withdraw }: Plan, nodeId: string) =>
    withdraw ? change.requests.list(clusterId, nodeId).filter((request) => !isRequestOf(actor)(request)) : [];

  const validateActivation = async (
    plan: Plan,
    operation: Operation,
    nodes: readonly NodeObservation[],
    targets: readonly NodeObservation[],
  ): Promise<ValidationWithEffect> => {
    const { clusterId, withdraw } = plan;
    const outcomes = targets.map((node) => {
      const requests = change.requests.list(clusterId, node.id);
      const remaining = listRemaining(operation, plan, node.id);
      return { node, requests, remaining, availability: getStrictestAvailability(remaining) };
    });
    predictUnchanged(
      operation,
      outcomes
        .filter(({ node, availability }) => node.availability === availability)
        .filter(({ requests, remaining }) => requests.length === remaining.length)
        .map(({ node }) => node),
    );
    const active = outcomes.filter(({ availability }) => availability === 'ACTIVE').map(({ node }) => node);
    const activated = active.filter((node) => node.availability !== 'ACTIVE');
    if (withdraw) plan.activates = activated.length > 0;
    const requestWarnings = outcomes.flatMap(({ node, requests, ...outcome }) => {
      // A real withdrawal reports what has remained when it executes.
      if (withdraw) return operation.dryRun ? warnOfRemainingRequests(node.id, { ...node, ...outcome }) : [];
      return warnOfEndedRequests(
        operation.actor,
        { ...node, reference: toNodeReference(node, nodes) },
        requests,
      );
    });
    const changed = active.map((node) => ({ ...node, availability: 'ACTIVE' as const }));
    return {
      guards: activated.flatMap((node) => deps.workload.checkHold(clusterId, node) ?? []),
      warnings: [
        ...requestWarnings,
        ...(await warnOfSilentNodes(deps, activated)),
        ...oldWriters.listWarnings(clusterId, activated),
      ],
      effect: await predictNodeEffect(deps, clusterId, nodes, changed),
    };
  };

  /** @returns false if the caller had no request, and the node already had the availability of the others. */
  const withdrawOwnRequests = async (run: Run, plan: Plan, nodeId: string): Promise<boolean> => {
    const { clusterId } = plan;
    const withdrawal = await withdrawRequests({ change }, run, clusterId, nodeId, {
      isOwn: isRequestOf(run.operation.actor),
      validate: (node, desired) => {
        if (run.resumed && node.availability === desired) return;
        assertExpectedValues(run.operation, [node]);
        assertStillShared(plan, node, change.requests.list(clusterId, nodeId), false);
      },
    });
    const { withdrawn, isAvailabilityChanged } = withdrawal;
    if (withdrawn.length > 0)
      run.changed(nodeId, [{ path: 'request', old: getStrictestAvailability(withdrawn), new: null }]);
    warnOfRemainingRequests(nodeId, withdrawal).forEach(run.warn);
    return isAvailabilityChanged || withdrawn.length > 0;
  };

  const updateTarget = async (run: Run, plan: Plan, target: Target): Promise<void> => {
    const { clusterId, availability, withdraw } = plan;
    const { id, name: hostname } = target;
    if (id === null) return;
    const activates = availability === 'ACTIVE' && listRemaining(run.operation, plan, id).length === 0;
    if (activates && !(await oldWriters.waitUntilStopped(run, clusterId, id)))
      return skipTarget(target, 'cancelled while its old tasks were stopping');
    if (availability === 'DRAIN') await joinSharedDrain({ change }, run, plan, { id, hostname });
    const isChanged = await (withdraw
      ? withdrawOwnRequests(run, plan, id)
      : setAvailability({ change }, run, clusterId, id, availability));
    if (!isChanged) markUnchanged(run, target);
  };

  return defineAction({
    ...setNodeAvailabilityMutation,
    traits: { stackAccess: 'none', outOfService: {}, waitsForTasks: 'never' },
    namedTargets: toNamedNodeTargets,
    resolve: async ({ availability, withdraw, ...nodes }, requester): Promise<ResolvedAction<Plan>> => {
      // Operations that take nodes out of service are serialized. Otherwise each could count on the other's
      // node as the last active one.
      const resolved = resolveNodes(
        find,
        nodes,
        requester,
        { availability, ...(withdraw && { withdraw }) },
        (cluster) => (availability === 'ACTIVE' ? [] : [`availability:${cluster}`]),
      );
      if (availability === 'DRAIN') return shareMaintainedNodes({ change, guards }, resolved);
      if (!withdraw) return resolved;
      // A maintenance has not checked the activation of a node that was drained or paused before it.
      return shareMaintainedNodes(
        { change, guards },
        resolved,
        (older) => !older.some(isRequestOf(requester.actor)),
      );
    },
    isReachable: ({ clusterId }) => change.isReachable(clusterId),
    writes: ({ availability, activates = availability === 'ACTIVE' }, { targets }) => ({
      nodes: { targets, activates },
    }),
    validate: async (plan, operation) => {
      const { clusterId, nodeIds, availability } = plan;
      const state = await change.readForChange(clusterId);
      const targets = requireNodes(state, nodeIds);
      assertExpectedValues(operation, targets);
      const unshared = listUnsharedNodes({ change }, plan, targets);
      if (availability === 'ACTIVE') return validateActivation(plan, operation, state.nodes, targets);
      predictUnchanged(
        operation,
        targets.filter((node) => node.availability === availability),
      );
      if (availability === 'PAUSE')
        return {
          guards: checkLastActiveNode(state.nodes, targets, availability, guards.leaving(operation)),
          effect: { ...noEffect, requested: { nodes: targets.map((node) => ({ ...node, availability })) } },
        };
      const effect = await previewDrain(deps.workload, clusterId, state.nodes, targets);
      return { effect, guards: unshared.length > 0 ? guards.validate(operation, state.nodes, unshared) : [] };
    },
    execute: (run, plan) =>
      run.forEachTarget((target) => updateTarget(run, plan, target), { parallel: true }),
  });
};

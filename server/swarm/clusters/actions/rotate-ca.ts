// The rotateCA action runs `docker swarm ca --rotate`. The rotation completes when every node has a
// certificate from the new root, which the old root cross-signs. A single node that is Down blocks it
// indefinitely. https://docs.docker.com/engine/swarm/how-swarm-mode-works/pki/

import * as z from 'zod';
import { defineAction, type Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation } from '../../../operations/mutation.ts';
import type { Warning } from '../../../operations/operation.ts';
import { computeDeadline, waitFor } from '../../../operations/wait.ts';
import { Failure, ignoreFailure, remedy } from '../../../platform/failure.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { findNodesWithOldCertificate, getRotationCount } from '../changes/ca-rotation.ts';
import type { CaRotation } from '../cluster.ts';
import { findCluster } from '../find.ts';
import type { NodeObservation } from '../observe/observation.ts';
import type { FreshRead } from '../observe/read.ts';
import { readWritableCluster, type SpecDeps, updateSwarmSpec } from './write-swarm-spec.ts';

const inputSchema = z.object({
  cluster: referenceSchema,
  deadlineSeconds: optional(z.number().int().min(1).max(86_400), 300),
});

const pollMs = 500;

const formatNodes = (nodes: readonly NodeObservation[]): string =>
  nodes.map(({ hostname, status }) => `${hostname} (${status.state})`).join(', ');

const toBlockedWarning = ({ id, hostname, status }: NodeObservation): Warning => ({
  code: 'CA_ROTATION_BLOCKED',
  message: `node ${hostname} is ${status.state}; the rotation waits until you bring it back or remove it`,
  target: id,
});

/**
 * Stores the rotation with the cluster before anything is sent, so that the pinned digest can follow it
 * whatever happens next.
 */
const recordRotation = async ({ clusters, read }: SpecDeps, run: Run, id: string): Promise<CaRotation> => {
  const existing = clusters.find(id)?.caRotation;
  if (existing?.operationId === run.operation.id) return existing;
  const { swarm } = await read.fresh(id);
  if (swarm.caDigest === null)
    throw new Failure('ENGINE_BAD_ANSWER', 'the manager does not tell the root certificate');
  const isRunning = swarm.rootRotationInProgress;
  const rotation: CaRotation = {
    operationId: run.operation.id,
    from: swarm.caDigest,
    forceRotate: getRotationCount(swarm.spec) + (isRunning ? 0 : 1),
    issuer: isRunning ? swarm.issuer : null,
    to: null,
  };
  await clusters.change(id, () => ({ caRotation: rotation }), run.operation.id);
  return rotation;
};

/**
 * Reports the rotation's progress.
 * @returns the nodes that it is waiting for.
 */
const reportProgress = (
  run: Run,
  state: FreshRead,
  setDetail: (detail: string) => void,
): NodeObservation[] => {
  const missing = findNodesWithOldCertificate(state);
  const total = state.nodes.length;
  const done = total - missing.length;
  const blocking = missing.filter(({ status }) => status.state !== 'READY');
  for (const node of blocking) run.warn(toBlockedWarning(node));
  const before = run.operation.progress;
  if (before?.done !== done || before.total !== total) run.progress({ done, total, unit: 'nodes' });
  if (missing.length > 0) setDetail(`waits for ${formatNodes(blocking.length > 0 ? blocking : missing)}`);
  return missing;
};

export const rotateCAMutation = defineMutation('rotateCA', 'secret:rotate', inputSchema);

export const rotateCaAction = (deps: SpecDeps) =>
  defineAction({
    ...rotateCAMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    namedTargets: ({ cluster }) => [{ kind: 'CLUSTER', name: cluster }],
    resolve: async (plan, requester) => {
      const { id, name } = findCluster(deps.clusters, plan.cluster, deps.scopeOf, requester);
      // The rotation can wait for hours, so it does not take the lock of the spec, which tokens and keys need.
      return { clusterId: id, plan, targets: [{ kind: 'CLUSTER', id, name }], locks: [`ca:${id}`] };
    },
    isReachable: ({ cluster }) => deps.read.isReachable(cluster),
    validate: async ({ cluster: id }) => {
      const { swarm, nodes } = await readWritableCluster(deps, id);
      return {
        warnings: [
          ...(swarm.rootRotationInProgress
            ? [
                {
                  code: 'CA_ROTATION_RUNNING' as const,
                  message: 'a rotation is already running; Skep waits for it and starts no other',
                  target: id,
                },
              ]
            : []),
          {
            code: 'JOIN_TOKENS_CHANGE',
            message: 'both join tokens change at the end; the old ones stop working',
            target: id,
          },
          ...nodes.filter(({ status }) => status.state !== 'READY').map(toBlockedWarning),
        ],
      };
    },
    execute: (run, { cluster: id, deadlineSeconds }) =>
      run.forEachTarget(async (target) => {
        const { from, forceRotate } = await run.step('rotate', id, async () => {
          const begun = await recordRotation(deps, run, id);
          // The new root and tokens are attributed by `followRotation`. An expectation would also claim a token that
          // someone else rotates meanwhile.
          const sent = updateSwarmSpec(deps, run, id, { forceRotate: begun.forceRotate }, [
            { path: 'spec.CAConfig.ForceRotate', value: begun.forceRotate },
            { path: 'spec.CAConfig.SigningCACert', value: null },
          ]);
          await sent.catch(async (error: unknown) => {
            // The rotation did not start, so a new root that is observed later is not ours.
            if (error instanceof Failure)
              await deps.clusters.change(id, () => ({ caRotation: null }), run.operation.id);
            throw error;
          });
          return begun;
        });
        let missing: NodeObservation[] = [];
        let hasStarted = false;
        const since = run.operation.steps.find(({ name }) => name === 'rotate')?.startedAt;
        const begun = since === undefined ? deps.clock.now() : new Date(since);
        const result = await run.step('await certificates', id, (setDetail) =>
          waitFor(
            run,
            async () => {
              if (run.cancel.aborted) return 'cancelled' as const;
              const state = await deps.read.fresh(id).catch(ignoreFailure);
              if (!state || getRotationCount(state.swarm.spec) < forceRotate) return null;
              run.setUnknown(false);
              hasStarted = true;
              missing = reportProgress(run, state, setDetail);
              return state.swarm.rootRotationInProgress ? null : state;
            },
            { deadline: computeDeadline(run.clock, begun, deadlineSeconds), intervalMs: pollMs },
          ),
        );
        // The rotation can also complete just before a cancellation or the deadline.
        const to = deps.clusters.find(id)?.caRotation?.to ?? from;
        if (to !== from) run.changed(id, [{ path: 'caDigest', old: from, new: to }]);
        if (result === 'cancelled') {
          target.state = 'SKIPPED';
          run.warn({
            code: 'CA_ROTATION_GOES_ON',
            message: 'the rotation continues in the swarm; Skep no longer waits for it',
            target: id,
          });
          return;
        }
        if (!hasStarted)
          throw new Failure(
            'OUTCOME_UNKNOWN',
            'the rotation did not begin in time',
            'check the cluster: skep cluster ls',
          );
        if (!result)
          throw new Failure(
            'CA_ROTATION_BLOCKED',
            missing.length > 0
              ? `not done after ${deadlineSeconds} seconds; waiting for ${formatNodes(missing)}`
              : `not done after ${deadlineSeconds} seconds`,
            'bring these nodes back or remove them; the rotation then continues',
          );
        const { caDigest } = result.swarm;
        if (caDigest === from)
          throw new Failure('NOT_OBSERVED', 'the rotation was undone: the cluster has its old root CA again');
        if (deps.clusters.find(id)?.caDigest !== caDigest)
          throw new Failure(
            'CLUSTER_CHANGED',
            `the root CA is now ${caDigest}, which is not from this rotation`,
            remedy(
              'find out who else rotated it; adoptCluster accepts it',
              nextStep(
                'Find out who else rotated it. If that was intended, accept it',
                skep.adoptCluster(id),
              ),
            ),
          );
        run.observed(result.began);
      }),
  });

// Builds the target of a rollback from Docker's previous specs, for a stack without a stored earlier version.

import type { Json } from '../../../../../shared/json.ts';
import { isOpen } from '../../../../../shared/operation-states.ts';
import { quoteForShell } from '../../../../../shared/shell-quote.ts';
import type { Warning } from '../../../../operations/operation.ts';
import type { Database } from '../../../../platform/database/database.ts';
import { readPastEvents } from '../../../../platform/events/past-events.ts';
import { mutationStep } from '../../../../platform/next-step.ts';
import { skep } from '../../../../platform/steps/skep.ts';
import { isUserChange } from '../../../../swarm/objects/compare.ts';
import { indexByName } from '../by-name.ts';
import type { AppliedChange } from '../deployment.ts';
import type { Drift, StackHistory } from '../history.ts';
import { createRemoveStep, isServiceStep, type StackStep } from '../plan/step.ts';
import { isSameRelease } from '../releases/release.ts';
import { createNetworkNameResolver, type StackState } from '../stack-state.ts';
import { toCurrentContent } from '../version-content.ts';
import type { RollbackTarget } from './plan-rollback.ts';

export type LastDeployment = { id: string; endedAt: Date | null; done: AppliedChange[] };
/** The fields that the stored plans of `deployStack` and `rollbackStack` share. */
type StoredPlan = { stack: string; done?: AppliedChange[]; restored?: boolean };

const maxScannedOperations = 50;
const maxEvents = 200;

const statesWithoutEffect: ReadonlySet<string> = new Set(['REFUSED', 'FAILED', 'EXPIRED']);

/**
 * The ids of the objects that an operation rolled back, may have rolled back, or found without a previous version.
 * Commands are stored before they are sent, so an object without one was not touched.
 */
export const readRolledBackIds = async (db: Database, operationId: string): Promise<string[]> => {
  const commands = await db.read.command.findMany({
    where: { operationId, OR: [{ step: { startsWith: 'restore:' } }, { step: { startsWith: 'remove:' } }] },
    select: { step: true, state: true, failureJson: true },
  });
  return commands
    .filter(
      ({ state, failureJson }) =>
        !statesWithoutEffect.has(state) || JSON.parse(failureJson ?? 'null')?.code === 'NO_PREVIOUS_SPEC',
    )
    .map(({ step }) => step.split(':')[1] ?? '');
};

const readStackOperations = async (db: Database, clusterId: string, stack: string) => {
  const rows = await db.read.operation.findMany({
    where: {
      clusterId,
      action: { in: ['deployStack', 'rollbackStack'] },
      state: { notIn: ['REFUSED'] },
      planJson: { contains: `"stack":${JSON.stringify(stack)}` },
    },
    select: { id: true, action: true, state: true, planJson: true, endedAt: true },
    orderBy: { id: 'desc' },
    take: maxScannedOperations,
  });
  return rows
    .map(({ planJson, ...row }) => ({
      ...row,
      plan: JSON.parse(planJson ?? '{"plan":{}}').plan as StoredPlan,
    }))
    .filter(({ plan }) => plan.stack === stack);
};

/**
 * Returns the last deployment that changed a service, or null if Skep has no record of one. `done` leaves out
 * what a rollback has restored since, because its previous spec is now the deployment's own.
 * @param current is used if no deployment was recorded: each service that has a previous spec counts as updated.
 */
export const findLastDeployment = async (
  db: Database,
  clusterId: string,
  stack: string,
  current: Pick<StackState, 'services'>,
): Promise<{ deployment: LastDeployment | null; done: AppliedChange[]; wasRolledBack: boolean }> => {
  const rolledBack = new Set<string>();
  const toResult = (deployment: LastDeployment | null, all: readonly AppliedChange[]) => ({
    deployment,
    done: all.filter(({ id }) => !rolledBack.has(id)),
    wasRolledBack: rolledBack.size > 0,
  });
  for (const { id, action, state, plan, endedAt } of await readStackOperations(db, clusterId, stack)) {
    // An open deployment is one that the rollback replaces.
    if (isOpen(state) && action !== 'deployStack') continue;
    if (action === 'rollbackStack' || plan.restored)
      for (const item of await readRolledBackIds(db, id)) rolledBack.add(item);
    if (action === 'deployStack' && plan.done?.some(isServiceStep))
      return toResult({ id, endedAt, done: plan.done }, plan.done);
  }
  const updated = current.services.filter(({ previous }) => previous !== null);
  return toResult(
    null,
    updated.map(({ id, name }) => ({ kind: 'SERVICE', id, name, did: 'UPDATE' })),
  );
};

/** Returns the state without the changes in `done`. A removed service cannot be part of it. */
export const toPreviousSpecsTarget = async (
  stack: string,
  current: StackState,
  done: readonly AppliedChange[],
): Promise<RollbackTarget> => {
  const changes = new Map(done.map(({ id, did }) => [id, did]));
  const replacements = current.services.flatMap(
    ({ id, name, previous, updateState }): [string, Json | null][] => {
      if (changes.get(id) === 'CREATE') return [[name, null]];
      // After a rollback by Docker, the previous spec is the rejected one, if there is any.
      const isRolledBack = updateState?.startsWith('rollback') ?? false;
      return changes.has(id) && previous !== null && !isRolledBack ? [[name, previous]] : [];
    },
  );
  return { number: null, content: await toCurrentContent(stack, current, null, new Map(replacements)) };
};

/** The networks, secrets and configs that were created and still exist, newest first. */
export const listCreatedObjects = (done: readonly AppliedChange[], current: StackState): StackStep[] => {
  const existing = new Set([...current.networks, ...current.secrets, ...current.configs].map(({ id }) => id));
  return done
    .filter(({ id, did }) => did === 'CREATE' && existing.has(id))
    .map((change) => createRemoveStep(change.kind, change))
    .reverse();
};

/**
 * Returns the names of the services that were changed after the deployment. Their previous version is the
 * deployment's own.
 */
export const findServicesChangedSince = async (
  { sql }: Database,
  { id: deploymentId, endedAt, done }: LastDeployment,
): Promise<string[]> => {
  const updated = done.filter(({ kind, did }) => kind === 'SERVICE' && did === 'UPDATE');
  const names = await Promise.all(
    updated.map(async ({ id, name, isChanged = false }) => {
      if (isChanged) return [name];
      const events = await readPastEvents(sql, { topic: 'SERVICE', subjectId: id, first: maxEvents });
      const isChangedSince = events.some(
        ({ at, operationId, changes }) =>
          endedAt !== null &&
          at > endedAt &&
          operationId !== deploymentId &&
          changes.some((change) => isUserChange('SERVICE', change)),
      );
      return isChangedSince ? [name] : [];
    }),
  );
  return names.flat();
};

/** Warns where the rollback overwrites a previous spec that is in no version, because Skep did not see it run. */
export const warnOfSkippedReleases = async (
  { versions, read }: StackHistory,
  { steps, current }: { steps: readonly StackStep[]; current: StackState },
  drift: Drift,
): Promise<Warning[]> => {
  const updated = new Set(steps.filter(({ does }) => does === 'UPDATE').map(({ id }) => id));
  const drifted = current.services.filter(({ id, name }) => updated.has(id) && drift.services.has(name));
  if (drifted.length === 0) return [];
  const networkName = createNetworkNameResolver(current);
  const stored = (await Promise.all(versions.map(read))).map((content) =>
    indexByName(content?.services ?? []),
  );
  return drifted.flatMap(({ id, name, spec, previous }) => {
    const known = [spec, ...stored.map((services) => services.get(name)?.spec)];
    if (!previous || known.some((other) => isSameRelease(previous, other, networkName))) return [];
    const title = `${name} had another release in between, which Skep did not see run and has not stored`;
    const message = `${title}; to return to that one instead: skep service rollback ${quoteForShell(name)}`;
    const nextSteps = [
      mutationStep(`To return to that release instead, roll back only ${name}`, skep.rollBackService(name)),
    ];
    return [{ code: 'RELEASE_SKIPPED', message, title, nextSteps, target: id }];
  });
};

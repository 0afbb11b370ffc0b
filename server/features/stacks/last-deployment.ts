// Finds the last deployment of a stack that can be rolled back, from the stored operations.
import { isOpen } from '../../../shared/operation-states.ts';
import type { Database } from '../../platform/database/database.ts';
import { readPastEvents } from '../../platform/events/past-events.ts';
import { Failure } from '../../platform/failure.ts';
import { isUserChange } from '../../swarm/objects/compare.ts';
import type { AppliedChange } from './restore.ts';

/**
 * The fields that the plans of `deployStack` and `rollbackStack` share. `restored` is set if a deployment
 * tried to roll itself back.
 */
export type StackChangeLog = { stack: string; done: AppliedChange[]; restored?: boolean };
export type LastDeployment = { id: string; endedAt: Date; done: AppliedChange[] };

const maxScannedOperations = 50;
const maxEvents = 200;

const statesWithoutEffect: ReadonlySet<string> = new Set(['REFUSED', 'FAILED', 'EXPIRED']);

/**
 * The ids of the objects that an operation rolled back, may have rolled back, or found without a previous version.
 * Commands are stored before they are sent, so an object without one was not touched.
 */
const readRolledBackIds = async (db: Database, operationId: string): Promise<string[]> => {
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

/**
 * `done` leaves out what an earlier rollback restored, because a second rollback would bring the deployment back.
 * @throws Failure NO_PREVIOUS_SPEC; BUSY while the stack is being deployed
 */
export const findLastDeployment = async (
  db: Database,
  clusterId: string,
  stack: string,
): Promise<LastDeployment> => {
  const rows = await db.read.operation.findMany({
    where: {
      clusterId,
      action: { in: ['deployStack', 'rollbackStack'] },
      state: { notIn: ['REFUSED'] },
      planJson: { contains: `"stack":${JSON.stringify(stack)}` },
    },
    orderBy: { id: 'desc' },
    take: maxScannedOperations,
  });
  const rolledBack = new Set<string>();
  for (const { id, action, state, planJson, endedAt } of rows) {
    const { plan }: { plan: StackChangeLog } = JSON.parse(planJson ?? '{"plan":{}}');
    if (plan.stack !== stack) continue;
    if (isOpen(state)) {
      // The changes of a running deployment are not known until it ends.
      if (action === 'deployStack')
        throw new Failure(
          'BUSY',
          `${stack} is still being deployed`,
          `wait for it: skep op wait ${id}; or stop it: skep op cancel ${id}`,
        );
      continue;
    }
    if (action === 'rollbackStack' || plan.restored)
      for (const item of await readRolledBackIds(db, id)) rolledBack.add(item);
    if (action === 'rollbackStack' || plan.done.length === 0) continue;
    const done = plan.done.filter((item) => !rolledBack.has(item.id));
    if (rolledBack.size > 0 && !done.some(({ kind, did }) => kind === 'SERVICE' && did !== 'REMOVE'))
      throw new Failure(
        'NO_PREVIOUS_SPEC',
        `the last change of ${stack} was a rollback, and Docker keeps one earlier version of a service`,
        'deploy the stack file that you want',
      );
    if (plan.done.every(({ kind, did }) => kind !== 'SERVICE' || did === 'CREATE'))
      throw new Failure(
        'NO_PREVIOUS_SPEC',
        `the last deployment of ${stack} changed no service that was there before`,
        `to remove the stack: skep stack rm ${stack}`,
      );
    return { id, endedAt: endedAt ?? new Date(0), done };
  }
  throw new Failure(
    'NO_PREVIOUS_SPEC',
    `Skep has no record of a deployment that changed ${stack}`,
    'roll back its services one by one: skep service rollback',
  );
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
          at > endedAt &&
          operationId !== deploymentId &&
          changes.some((change) => isUserChange('SERVICE', change)),
      );
      return isChangedSince ? [name] : [];
    }),
  );
  return names.flat();
};

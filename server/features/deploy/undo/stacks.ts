// Plans the undo of a stack's deployment, rollback or removal, as a rollback to the version before it.

import { quoteForShell } from '../../../../shared/shell-quote.ts';
import type { Operation } from '../../../operations/operation.ts';
import type { Database } from '../../../platform/database/database.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { DeployPlan } from '../stacks/deployment.ts';
import { findLatestChange, readStackHistory } from '../stacks/history.ts';
import { isServiceStep } from '../stacks/plan/step.ts';
import { findLastDeployment } from '../stacks/rollback/previous-specs.ts';
import { isRejected } from '../stacks/rollback/rollback-target.ts';
import type { UndoSteps } from './undo-steps.ts';
import { cannotUndo } from './undo-steps.ts';

const nouns: Readonly<Record<string, string>> = {
  deployStack: 'deployment',
  rollbackStack: 'rollback',
  removeStack: 'removal',
};

export const isStackOperation = ({ action }: Operation): boolean => action in nouns;

export const planStackUndo = async (
  { db, versions }: { db: Database; versions: Pick<VersionStore, 'list' | 'readContent' | 'isEnabled'> },
  { id, action, clusterId, plan, targets, warnings }: Operation,
): Promise<UndoSteps> => {
  const { stack, fromVersion, done = [] } = (plan ?? {}) as Partial<DeployPlan>;
  if (stack === undefined || clusterId === null) return cannotUndo('no version of the stack is stored');
  const isDeployment = action === 'deployStack';
  const services = (isDeployment ? done : targets).filter(isServiceStep);
  if (services.length === 0 || warnings.some(({ code }) => code === 'NOTHING_CHANGED'))
    return cannotUndo(`it changed no service of ${stack}`);
  const toSteps = (to: number | null, text: string, since: string[] = []): UndoSteps => ({
    restores: [
      {
        mutation: 'rollbackStack',
        input: { cluster: clusterId, stack, ...(to !== null && { to }) },
        kind: 'SERVICE',
        things: services.map((service) => ({ id: service.id ?? '', name: service.name })),
        text,
      },
    ],
    left: [],
    since,
  });

  const history = await readStackHistory(versions, clusterId, stack);
  if (fromVersion == null) {
    if (!isDeployment) return cannotUndo(`no earlier version of ${stack} is stored`);
    if (fromVersion === null && versions.isEnabled)
      return cannotUndo(
        `${stack} has no earlier version; to remove it: skep stack rm ${quoteForShell(stack)}`,
      );
    // Without versions, Docker's previous specs can restore only the last deployment.
    const { deployment } = await findLastDeployment(db, clusterId, stack, { services: [] });
    const hasOutsideRelease =
      history.versions.slice(0, 2).filter(({ cause }) => cause === 'OBSERVED').length === 2;
    return deployment?.id === id && !hasOutsideRelease
      ? toSteps(null, `the services of ${stack} return to their previous specs`)
      : cannotUndo(`${stack} was deployed again later`);
  }
  const own = history.versions.filter(
    (version) => version.operationId === id && version.cause !== 'OBSERVED',
  );
  const [last, first] = [own[0], own.at(-1)];
  if (!last || !first) return cannotUndo(`its version of ${stack} is no longer stored`);
  const from = history.versions.find(({ number }) => number === fromVersion);
  if (from && isRejected(history, from))
    return cannotUndo(
      `version ${fromVersion} before it did not run; to deploy it anyway: skep stack rollback ${quoteForShell(stack)} --to ${quoteForShell(fromVersion)}`,
    );
  const latest = await findLatestChange(history);
  return toSteps(
    fromVersion,
    fromVersion === first.number - 1
      ? `${stack} returns to version ${fromVersion}`
      : `${stack} returns to version ${fromVersion}, the last good one before this ${nouns[action]}`,
    latest && latest.number > last.number
      ? [`${latest.actor.name} changed ${stack} again later, in version ${latest.number}`]
      : [],
  );
};

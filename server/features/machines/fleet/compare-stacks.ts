// Compares declared stacks with those of the swarm, by planning a deployment of their files.

import { wholeCluster } from '../../../../shared/grants.ts';
import type { Requester } from '../../../audit/actor.ts';
import { Failure, invalidInput } from '../../../platform/failure.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import { formatApproveVersionCommand } from '../../deploy/stacks/approvals/approve-command.ts';
import { listDependencies, type ObjectName, type StackDependencies } from '../../deploy/stacks/order.ts';
import { getWritableKinds, type StacksDeps } from '../../deploy/stacks/plan/checks.ts';
import { planStack } from '../../deploy/stacks/plan/plan-stack.ts';
import type { StackStep } from '../../deploy/stacks/plan/step.ts';
import { loadStack, type ParseStack } from '../../deploy/stacks/source.ts';
import type { StackEntry } from './document.ts';
import type { Difference, PlanOptions } from './fleet-plan.ts';
import type { StackFiles } from './stack-files.ts';
import { findUnfinishedRollouts, rolloutPath } from './unfinished-rollouts.ts';

/** `creates` leaves out the objects that a running stack has already. */
export type StackComparison = StackDependencies & {
  entry: StackEntry;
  input: Record<string, unknown> | null;
  differences: Difference[];
};

const toDifferences = (name: string, { name: objectName, id, does, changes }: StackStep): Difference[] => {
  const subject = { kind: 'STACK' as const, id, name, changeable: true };
  if (does === 'CREATE') return [{ ...subject, path: objectName, declared: 'present', actual: null }];
  if (does === 'REMOVE') return [{ ...subject, path: objectName, declared: null, actual: 'present' }];
  return changes.map(({ path, old, new: next }) => ({
    ...subject,
    path: `${objectName}.${path}`,
    declared: next,
    actual: old,
  }));
};

const ignoreInvalidFiles = (error: unknown): null => {
  if (error instanceof Failure && error.code === 'BAD_USER_INPUT') return null;
  throw error;
};

/**
 * @param files null if the files are unavailable, as during drift detection.
 * @throws Failure if the files are invalid or a read fails.
 */
export const compareStacks = async (
  deps: StacksDeps & { parseStack: ParseStack },
  requester: Requester,
  clusterId: string | null,
  entries: readonly StackEntry[],
  services: readonly Service[],
  files: StackFiles | null,
  { specsOnly }: PlanOptions,
): Promise<StackComparison[]> => {
  const hasPermission = (permission: string): boolean =>
    deps.authorize(requester.actor, permission, wholeCluster(clusterId));
  if (entries.length > 0 && files && !hasPermission('service:write'))
    throw new Failure(
      'FORBIDDEN',
      'stacks also need the permission service:write',
      deps.principals.getPermissionHint(requester.actor, ['service:write'], wholeCluster(clusterId)),
    );
  return Promise.all(
    entries.map(async (entry): Promise<StackComparison> => {
      const { name, line, prune } = entry;
      const stackFiles = files?.get(name);
      if (files && !stackFiles)
        throw invalidInput(
          'stacks',
          `line ${line}: the files of the stack ${name} were not sent`,
          'send them in `stacks`, as skep fleet does',
        );
      const input = stackFiles ? { ...stackFiles.input, prune } : null;
      const exists = services.some((service) => getStackName(service) === name);
      const missing = {
        kind: 'STACK' as const,
        id: null,
        name,
        path: '',
        declared: entry.files,
        actual: null,
      };
      if (!exists || !stackFiles || clusterId === null) {
        // The deployment reports invalid files, together with the other refusals.
        const parsed =
          stackFiles && (await deps.parseStack(name, stackFiles.source).catch(ignoreInvalidFiles));
        const dependencies = parsed ? listDependencies(parsed) : { creates: [], needs: [] };
        return {
          entry,
          input,
          ...dependencies,
          differences: exists ? [] : [{ ...missing, changeable: true }],
        };
      }
      // An image tag that now points to another digest does not count as a difference.
      const { stack } = await loadStack(deps, clusterId, name, {
        ...stackFiles.source,
        resolveImage: 'NEVER',
      });
      const { steps } = await planStack(deps, clusterId, stack, {
        approveCommand: formatApproveVersionCommand(stack.name, null),
        prune,
        // Permissions are validated later, by the deployment.
        hasPermission: () => true,
        mayWrite: getWritableKinds(hasPermission),
        stackScope: null,
      });
      const differences = steps.flatMap((step) => toDifferences(name, step));
      const { creates, needs } = listDependencies(stack);
      const isCreated = ({ kind, name }: ObjectName): boolean =>
        steps.some((step) => step.does === 'CREATE' && step.kind === kind && step.name === name);
      const comparison = { entry, input, needs, creates: creates.filter(isCreated) };
      if (specsOnly || differences.length > 0) return { ...comparison, differences };
      const declaredNames = new Set(stack.services.map((service) => service.name));
      const rollouts = await findUnfinishedRollouts(
        deps,
        { clusterId, kind: 'STACK', name },
        services.filter((service) => declaredNames.has(service.name)),
      );
      return {
        ...comparison,
        differences: rollouts.map(({ id, name: service, state }) => ({
          kind: 'STACK',
          id,
          name,
          path: `${service}.${rolloutPath}`,
          declared: 'complete',
          actual: state,
          changeable: true,
        })),
      };
    }),
  );
};

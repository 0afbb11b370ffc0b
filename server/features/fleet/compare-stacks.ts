// Declared stacks against those of the swarm: what a deployment of their files would change.
import type { Requester } from '../../audit/actor.ts';
import { Failure } from '../../platform/failure.ts';
import { stackNamed } from '../../swarm/clusters/object-rules/stack-scope.ts';
import type { Service } from '../../swarm/services/swarm-service.ts';
import { mayWrite, type StacksDeps } from '../stacks/checks.ts';
import { planStack } from '../stacks/make-plan.ts';
import type { Step as StackStep } from '../stacks/plan.ts';
import { type ParseStack, readSource } from '../stacks/source.ts';
import type { StackEntry } from './document.ts';
import type { Difference } from './fleet-plan.ts';
import type { StackFiles } from './stack-files.ts';

export type StackWork = {
  entry: StackEntry;
  input: Record<string, unknown> | null;
  differences: Difference[];
};

const differencesOf = (name: string, { name: part, id, does, changes }: StackStep): Difference[] => {
  const one = { kind: 'STACK' as const, id, name, changeable: true };
  if (does === 'CREATE') return [{ ...one, path: part, declared: 'present', actual: null }];
  if (does === 'REMOVE') return [{ ...one, path: part, declared: null, actual: 'present' }];
  return changes.map(({ path, old, new: next }) => ({
    ...one,
    path: `${part}.${path}`,
    declared: next,
    actual: old,
  }));
};

/** @param files null: they are not at hand, as when the server looks for drift. @throws Failure of the files and the reads */
export const compareStacks = async (
  deps: StacksDeps & { parseStack: ParseStack },
  requester: Requester,
  clusterId: string | null,
  entries: readonly StackEntry[],
  services: readonly Service[],
  files: StackFiles | null,
): Promise<StackWork[]> => {
  const may = (permission: string): boolean => deps.authorize(requester.actor, permission, clusterId);
  if (entries.length > 0 && files && !may('service:write'))
    throw new Failure('FORBIDDEN', 'stacks also need the permission service:write', 'ask an admin');
  return Promise.all(
    entries.map(async (entry): Promise<StackWork> => {
      const { name, line, prune } = entry;
      const found = files?.get(name);
      if (files && !found)
        throw new Failure(
          'BAD_USER_INPUT',
          `line ${line}: the files of the stack ${name} were not sent`,
          'send them in `stacks`, as skep fleet does',
        );
      const input = found ? { ...found.input, prune } : null;
      const isThere = services.some((service) => stackNamed(service) === name);
      const missing = {
        kind: 'STACK' as const,
        id: null,
        name,
        path: '',
        declared: entry.files,
        actual: null,
      };
      if (!isThere || !found || clusterId === null)
        return { entry, input, differences: isThere ? [] : [{ ...missing, changeable: true }] };
      // A tag that has moved since is no difference.
      const stack = await readSource(deps, clusterId, name, { ...found.source, resolveImage: 'NEVER' });
      const { steps } = await planStack(deps, clusterId, stack, {
        prune,
        // What it may do is judged with the deployment.
        mayPrivileged: true,
        mayControlEngine: true,
        mayWrite: mayWrite(may),
        within: null,
      });
      return { entry, input, differences: steps.flatMap((step) => differencesOf(name, step)) };
    }),
  );
};

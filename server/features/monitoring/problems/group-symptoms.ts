// Lists each problem that another one causes under the problem at the start of that chain.
import { mapInSlices } from '../../../platform/time-slices.ts';
import type { TrackedProblems } from './lifecycle.ts';
import { isAtLeast, type Problem } from './problem.ts';

/** Problems that explain each other in a circle stay listed on their own. */
const maxChainLength = 5;

/** A problem keeps `causedBy` only if that problem is listed and has no cause itself. */
export const groupSymptoms = async ({
  problems,
  pending,
  coveredBy,
}: Pick<TrackedProblems, 'problems' | 'pending' | 'coveredBy'>): Promise<{
  grouped: Map<string, Problem>;
  symptoms: Map<string, Problem[]>;
}> => {
  /** An error is never listed under a warning, where a channel that takes only errors would miss it. */
  const findCause = (id: string | undefined, { severity }: Problem): Problem | undefined => {
    const cause = problems.get(id ?? '');
    return cause && isAtLeast(cause.severity, severity) ? cause : undefined;
  };
  const findRoot = (problem: Problem): Problem | undefined => {
    let root = findCause(problem.causedBy, problem);
    for (let depth = 0; root && depth < maxChainLength; depth += 1) {
      const parent = root.isCovered
        ? findCause(coveredBy.get(root.id), problem)
        : findCause(root.causedBy, root);
      if (!parent) return root.isCovered ? undefined : root;
      root = parent;
    }
    return undefined;
  };
  const symptoms = new Map<string, Problem[]>();
  await mapInSlices([...problems.values(), ...pending], (problem) => {
    const root = problem.isCovered ? undefined : findRoot(problem);
    if (!root) return;
    const list = symptoms.get(root.id) ?? [];
    symptoms.set(root.id, list);
    list.push(problem);
  });
  for (const list of symptoms.values()) list.sort((a, b) => (a.what < b.what ? -1 : 1));
  const grouped = new Map<string, Problem>();
  await mapInSlices(problems, ([id, problem]) => {
    const { causedBy: _, symptomCount: __, ...rest } = problem;
    const [root, symptomCount] = [findRoot(problem), symptoms.get(id)?.length];
    grouped.set(id, { ...rest, ...(root && { causedBy: root.id }), ...(symptomCount && { symptomCount }) });
  });
  return { grouped, symptoms };
};

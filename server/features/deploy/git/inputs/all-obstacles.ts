// Finds every obstacle of a blocked stack that does not depend on its missing variables. This runs in a parser thread.
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import type { Stack } from '../../../../../stack-file/stack.ts';
import { StackFileError } from '../../../../../stack-file/value.ts';
import { createCommitFiles } from './commit-files.ts';
import type { KnownParts, Obstacle } from './inputs.ts';
import { listFilesObstacles, toInvalidFile, toRelativeMount } from './obstacles.ts';
import { createOmitter } from './omit-unknown.ts';
import { tryParseFiles } from './parse-files.ts';
import type { CollectRequest } from './request.ts';
import { createStackVariables } from './variables.ts';

/** A relative mount has no path on the nodes until the user has chosen what becomes of it. */
const omitRelativeBinds = (stack: Stack): Stack => ({
  ...stack,
  services: stack.services.map((service) => {
    const { TaskTemplate }: ServiceSpec = service.spec;
    const Mounts = (TaskTemplate?.ContainerSpec?.Mounts ?? []).filter(
      ({ Target }) => !service.relativeBinds?.some(({ target }) => target === Target),
    );
    const ContainerSpec = { ...TaskTemplate?.ContainerSpec, Mounts };
    return { ...service, spec: { ...service.spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } } };
  }),
});

/** `unread` has the paths to read before the result counts. `known` is absent if the files are invalid. */
export const findIndependentObstacles = (
  request: CollectRequest,
): { unread: string[]; obstacles: Obstacle[]; known?: KnownParts } => {
  const files = createCommitFiles(request);
  const variables = createStackVariables(request, files);
  const omitter = createOmitter(variables.isUnknown);
  const parsed = tryParseFiles(request, files, {
    getVariable: variables.getVariable,
    editFiles: omitter.editFiles,
  });
  const [unread, storedValues] = [[...files.unread], variables.listStoredValues()];
  const obstacles = listFilesObstacles([...files.obstacles.values()], storedValues);
  if (parsed === null) return { unread, obstacles };
  if (parsed instanceof StackFileError) {
    const problems = parsed.problems.filter((problem) => !omitter.isAffected(problem));
    if (problems.length > 0) obstacles.push(toInvalidFile(problems, storedValues));
    return { unread, obstacles };
  }
  const { collected, refusedMounts } = parsed;
  const stack = omitter.omitUnknownObjects(collected.stack);
  if (refusedMounts.length === 0) return { unread, obstacles, known: { stack, storedValues } };
  obstacles.push(toRelativeMount(refusedMounts, storedValues));
  return { unread, obstacles, known: { stack: omitRelativeBinds(stack), storedValues } };
};

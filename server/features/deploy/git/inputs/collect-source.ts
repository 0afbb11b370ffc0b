// Collects the source of a followed stack from the paths that were read so far. This runs in a parser thread.
import { type CollectedStack, toSourceInput } from '../../../../../stack-file/collect.ts';
import { type Diagnostic, StackFileError } from '../../../../../stack-file/value.ts';
import { listDependencies } from '../../stacks/order.ts';
import { findIndependentObstacles } from './all-obstacles.ts';
import { createCommitFiles } from './commit-files.ts';
import { hashJson } from './hash.ts';
import type { BlockedInputs, DeployInput, Obstacle } from './inputs.ts';
import { classifyLocalFiles } from './local-files.ts';
import {
  findVariablesObstacle,
  joinObstacles,
  listFilesObstacles,
  toInvalidFile,
  toRelativeMount,
} from './obstacles.ts';
import { tryParseFiles } from './parse-files.ts';
import type { CollectRequest, CollectResponse } from './request.ts';
import { maskDiagnostic } from './stored-values.ts';
import { createStackVariables } from './variables.ts';

/** Docker drops such a variable without a word. */
const warnOfUnsetEnvironment = ({ stack }: CollectedStack): Diagnostic[] =>
  stack.services.flatMap(({ key, place, spec }) =>
    ((Object(spec.TaskTemplate).ContainerSpec.Env ?? []) as string[])
      .filter((entry) => !entry.includes('='))
      .map((name) => ({
        ...place,
        path: `services.${key}.environment`,
        message: `${name} has no value and is not a stored variable, so tasks do not get it`,
      })),
  );

export const collectSource = (request: CollectRequest): CollectResponse => {
  const files = createCommitFiles(request);
  const variables = createStackVariables(request, files);
  const parsed = tryParseFiles(request, files, { getVariable: variables.getVariable });
  if (files.unread.size > 0) return { status: 'INCOMPLETE', paths: [...files.unread] };

  const [summary, storedValues] = [variables.summarize(), variables.listStoredValues()];
  const block = (obstacle: Obstacle): BlockedInputs => ({
    ...obstacle,
    ...summary,
    hash: hashJson(obstacle),
  });
  const dotEnvError = variables.getDotEnvError();
  if (dotEnvError) return block(toInvalidFile(dotEnvError.problems, []));
  // An unreadable `.env` explains missing variables, and these explain most other errors.
  const dotEnvObstacle = files.obstacles.get(files.locateFile('.env'));
  if (dotEnvObstacle) return block(dotEnvObstacle);
  const variablesObstacle = findVariablesObstacle(summary);
  const blockWithOthers = (first: Obstacle): CollectResponse => {
    if (!request.listsAllObstacles) return block(first);
    const { unread, obstacles, known } = findIndependentObstacles(request);
    if (unread.length > 0) return { status: 'INCOMPLETE', paths: unread };
    const joined = joinObstacles([...obstacles, ...(variablesObstacle ? [variablesObstacle] : [])]);
    return { ...block(joined ?? first), ...(known && { known }) };
  };
  const obstacle = variablesObstacle ?? listFilesObstacles([...files.obstacles.values()], storedValues)[0];
  if (obstacle) return blockWithOthers(obstacle);
  if (parsed === null) throw new Error('a stack file was neither read nor refused');
  if (parsed instanceof StackFileError) return block(toInvalidFile(parsed.problems, storedValues));
  const { collected, refusedMounts } = parsed;
  if (refusedMounts.length > 0) return blockWithOthers(toRelativeMount(refusedMounts, storedValues));

  const { localFiles, secretPaths } = classifyLocalFiles(collected, files.usedLocalFiles);
  const source = toSourceInput(collected, (bytes) => Buffer.from(bytes).toString('base64'));
  const stable = { ...request.options.deploy, stack: request.stack, ...source };
  const input: DeployInput = {
    ...stable,
    reuseAttachments: [...files.usedLocalFiles.values()].some(({ content }) => content === null),
  };
  return {
    status: 'READY',
    ...summary,
    ...listDependencies(collected.stack),
    input,
    services: collected.stack.services.map(({ name }) => name),
    hostMounts: parsed.hostMounts.map(({ path, warning }) => ({
      path,
      warning: maskDiagnostic(warning, storedValues),
    })),
    hash: hashJson({
      ...stable,
      attachments: source.attachments.filter(({ path }) => !secretPaths.has(path)),
    }),
    warnings: [...collected.stack.warnings, ...warnOfUnsetEnvironment(collected)].map((warning) =>
      maskDiagnostic(warning, storedValues),
    ),
    localFiles,
    storedValues,
  };
};

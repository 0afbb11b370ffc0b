// Imports a stack whose file Portainer stores: a deployment that changes nothing makes it a version in Skep.
import { notFoundError } from '../cli-error.ts';
import { DeployStackDocument, PlanStackDocument, StackVersionsDocument } from '../generated/documents.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { performAction } from '../run-action.ts';
import type { PortainerStack } from './api.ts';
import { planInRunningFolder, withFolderNote } from './host-folder.ts';
import { describeChanges, describeOutcome, type ImportContext, type ImportResult, skip } from './result.ts';

/** The tasks run already, so only an unhealthy service needs this long. */
const deadlineSeconds = 60;

/** Whether the stack runs as Skep last deployed it. Its file may be newer than Portainer's then. */
const isDeployedBySkep = async ({ session, cluster }: ImportContext, name: string): Promise<boolean> => {
  const { versions } = await session.request(StackVersionsDocument, { cluster, name });
  const last = versions?.find(({ cause }) => cause !== 'OBSERVED');
  return last?.cause === 'DEPLOY' && last.differingServices?.length === 0;
};

const planFile = async ({ session, cluster }: ImportContext, stack: PortainerStack, content: string) => {
  const input = {
    cluster,
    stack: stack.name,
    files: [{ name: stack.entryFile, content }],
    variables: stack.variables,
    folder: stack.folder,
    // The files of secrets and configs are out of reach, so these keep their values.
    reuseAttachments: true,
    resolveImage: 'NEVER' as const,
  };
  const { planStack: plan } = await session.request(PlanStackDocument, { input });
  if (!plan) throw notFoundError('The cluster no longer exists.');
  return { input: { ...input, baseVersion: plan.baseVersion }, steps: plan.steps };
};

/** Plans the one file that Portainer's API returns. */
export const planEntryFile = async (context: ImportContext, stack: PortainerStack) => {
  const content = await context.portainer.readEntryFile(stack);
  return planInRunningFolder(stack, (candidate) => planFile(context, candidate, content));
};

const deployUnchanged = async (
  context: ImportContext,
  { input, steps }: Awaited<ReturnType<typeof planFile>>,
): Promise<ImportResult> => {
  const { session, options } = context;
  const changes = describeChanges(steps);
  if (changes) return skip(`it would ${changes}`);
  const problems = steps.flatMap((step) => step.problems);
  if (problems.length > 0) return skip(translateLegacyText(problems.join('; ')));
  if (options.dryRun) return { action: 'import', note: '' };

  const deployInput = { ...input, deadlineSeconds };
  const { operation } = await performAction(session, DeployStackDocument, deployInput, options, {
    reviewed: new Set(),
  });
  if (operation.state === 'SUCCEEDED') return { action: 'import', note: '' };
  return (await isDeployedBySkep(context, input.stack))
    ? { action: 'import', note: `stored, but ${describeOutcome(operation)}` }
    : skip(describeOutcome(operation));
};

export const importFileStack = async (
  context: ImportContext,
  stack: PortainerStack,
): Promise<ImportResult> => {
  if (await isDeployedBySkep(context, stack.name))
    return { action: 'keep', note: 'Skep has its file already' };
  if (stack.additionalFiles.length > 0)
    return skip(`Portainer’s API does not return its other files: ${stack.additionalFiles.join(', ')}`);
  const planned = await planEntryFile(context, stack);
  return withFolderNote(await deployUnchanged(context, planned), stack, planned.stack);
};

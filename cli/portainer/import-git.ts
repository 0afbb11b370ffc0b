// Imports a stack that Portainer deploys from git, as a manual source. Nothing is deployed.
import { listFollowProblems, listNeededApprovals } from '../../shared/follow-plan.ts';
import { shortenCommitId } from '../../shared/git-wording.ts';
import { notFoundError } from '../cli-error.ts';
import { FollowStackDocument, PlanFollowDocument } from '../generated/documents.ts';
import type { FollowPreview } from '../git/format-follow-plan.ts';
import { translateLegacyText } from '../legacy-wording.ts';
import { performAction } from '../run-action.ts';
import type { PortainerGitSource, PortainerStack } from './api.ts';
import { findOrAddRepository } from './find-repository.ts';
import { planInRunningFolder, withFolderNote } from './host-folder.ts';
import { planEntryFile } from './import-file.ts';
import { describeChanges, describeOutcome, type ImportContext, type ImportResult, skip } from './result.ts';

/** These options make Skep read the files as the `docker stack deploy` of Portainer does. */
const toSourceOptions = ({ name, entryFile, additionalFiles, folder, prune }: PortainerStack) => ({
  stack: name,
  paths: [entryFile, ...additionalFiles],
  hostFolder: folder,
  readDotEnv: false,
  confirmedVariables: [],
  prune,
});

type Comparison = { preview: FollowPreview; commitId: string; variables: PortainerStack['variables'] };

/** Docker treats an unset variable as empty, and a followed stack waits for it. So it is stored as empty. */
const compareWithCluster = async (
  context: ImportContext,
  stack: PortainerStack,
  repository: string,
  ref?: string,
): Promise<Comparison> => {
  const { variables } = stack;
  const input = { cluster: context.cluster, repository, ref, variables, ...toSourceOptions(stack) };
  const { planFollow: plan } = await context.session.request(PlanFollowDocument, { input });
  const preview = plan?.stacks[0];
  if (!preview) throw notFoundError('The cluster no longer exists.');
  const unset = preview.missingVariables.filter(
    (name) => !variables.some((variable) => variable.name === name),
  );
  if (unset.length === 0) return { preview, commitId: plan.commit.id, variables };
  const completed = [...variables, ...unset.map((name) => ({ name, value: '' }))];
  return compareWithCluster(context, { ...stack, variables: completed }, repository, ref);
};

const findReasonToSkip = ({ preview }: Comparison): string | null => {
  const changes = describeChanges(preview.plan.steps);
  return changes
    ? `it would ${changes}`
    : translateLegacyText(listFollowProblems(preview).join('; ')) || null;
};

/** Without the repository, only the copy of the entry file that Portainer has deployed can be compared. */
const predictImport = async (
  context: ImportContext,
  stack: PortainerStack,
  repository: string,
): Promise<ImportResult> => {
  const planned =
    stack.additionalFiles.length > 0
      ? null
      : await planEntryFile(context, stack).catch((error: unknown) => {
          // The file refers to others in the repository, or Portainer does not return it.
          if (!['BAD_USER_INPUT', 'PORTAINER_FAILED'].includes(Object(error).code)) throw error;
          return null;
        });
  const note = `adds the repository ${repository}`;
  if (!planned) return { action: 'import', note: `${note}; not compared until then` };
  const changes = describeChanges(planned.steps);
  const result: ImportResult = changes ? skip(`it would ${changes}`) : { action: 'import', note };
  return withFolderNote(result, stack, planned.stack);
};

/** Compares the newest commit, and the one that Portainer deployed if the newest would change something. */
const compareCommits = async (
  context: ImportContext,
  stack: PortainerStack,
  git: PortainerGitSource,
  repository: string,
) => {
  const head = await compareWithCluster(context, stack, repository);
  const isBehind =
    findReasonToSkip(head) !== null && git.deployedCommit !== '' && git.deployedCommit !== head.commitId;
  const compared = isBehind
    ? await compareWithCluster(context, stack, repository, git.deployedCommit).catch((error: unknown) => {
        // A force push removed the commit.
        if (!['NOT_FOUND', 'FETCH_FAILED'].includes(Object(error).code)) throw error;
        return head;
      })
    : head;
  return { compared, isBehind, steps: compared.preview.plan.steps };
};

const followUnchanged = async (
  { session, cluster, options }: ImportContext,
  git: PortainerGitSource,
  repository: string,
  { stack, compared, isBehind }: { stack: PortainerStack; compared: Comparison; isBehind: boolean },
): Promise<ImportResult> => {
  const reason = findReasonToSkip(compared);
  if (reason) return skip(reason);

  const input = {
    cluster,
    repository,
    stacks: [{ ...toSourceOptions(stack), manual: true }],
    variables: compared.variables,
    deploy: false,
  };
  const { operation } = await performAction(session, FollowStackDocument, input, options, {
    reviewed: new Set(),
  });
  if (operation.state !== 'SUCCEEDED') return skip(describeOutcome(operation));
  const empty = compared.variables.slice(stack.variables.length).map(({ name }) => name);
  const notes = [
    `follows ${repository} manually`,
    isBehind && `runs ${shortenCommitId(git.deployedCommit)}, and a sync would change it`,
    empty.length > 0 && `stored as empty: ${empty.join(', ')}`,
    listNeededApprovals(compared.preview).length > 0 && 'a sync needs approvals',
    git.hasAutoUpdate && 'turn off its GitOps updates in Portainer',
  ];
  return { action: 'import', note: notes.filter(Boolean).join('; ') };
};

export const importGitStack = async (
  context: ImportContext,
  stack: PortainerStack,
  git: PortainerGitSource,
): Promise<ImportResult> => {
  const found = await findOrAddRepository(context, git);
  if ('problem' in found) return skip(found.problem);
  const { name: repository } = found;
  if (found.isMissing) return predictImport(context, stack, repository);
  const planned = await planInRunningFolder(stack, (candidate) =>
    compareCommits(context, candidate, git, repository),
  );
  return withFolderNote(await followUnchanged(context, git, repository, planned), stack, planned.stack);
};

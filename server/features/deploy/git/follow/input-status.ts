// Turns the collected inputs of a source into its status.
import { quoteForShell } from '../../../../../shared/shell-quote.ts';
import { Failure, toFailureInfo } from '../../../../platform/failure.ts';
import { type NextStep, nextStep, type SkepCommand } from '../../../../platform/next-step.ts';
import type { DeployedCommit } from '../../../../swarm/versions/version.ts';
import type { BlockedInputs, ReadyInputs } from '../inputs/inputs.ts';
import { toFailureWithCommand, toFollowCommand } from './blockers.ts';
import type { RightsDeps } from './rights.ts';
import { dropRequest, type GitSource, type SourceInputs, type SyncIssue, type SyncStatus } from './source.ts';
import { isDeployed } from './sync-state.ts';
import type { UnsentFiles } from './unsent-files.ts';

type Deps = Pick<RightsDeps, 'repositories'> & { unsentFiles: UnsentFiles };
type InputIssue = Omit<SyncIssue, 'commit' | 'since'>;

export const waitsForVariables = (
  inputs: BlockedInputs,
): inputs is BlockedInputs & { status: `${'UNCONFIRMED' | 'MISSING'}_VARIABLES` } =>
  inputs.status === 'UNCONFIRMED_VARIABLES' || inputs.status === 'MISSING_VARIABLES';

const toIssue = (
  kind: SyncIssue['kind'],
  message: string,
  hint: string,
  command?: SkepCommand,
): InputIssue => ({
  kind,
  failure: command
    ? toFailureWithCommand('INVALID_ARGUMENT', message, hint, command)
    : toFailureInfo(new Failure('INVALID_ARGUMENT', message, hint)),
  ...(command && { command: command.command }),
});

/** Separates what anyone who can push may do from what needs the permission to follow. */
export const listObstacleSteps = (
  deps: Pick<Deps, 'repositories'>,
  source: GitSource,
  { status, isStackFile }: BlockedInputs,
): NextStep[] => {
  const follow = (text: string, flags: string): NextStep =>
    nextStep(text, toFollowCommand(deps, source, flags));
  switch (status) {
    case 'MISSING_VARIABLES':
      return [
        nextStep(`Commit a default such as \${NAME:-}, or write $$ for a dollar sign`),
        follow('Or store the values', '--variables-file FILE'),
      ];
    case 'UNCONFIRMED_VARIABLES':
      return [nextStep('Review the commit, then confirm', toFollowCommand(deps, source))];
    case 'MISSING_FILE':
    case 'UNSUPPORTED_FILE':
      return [
        nextStep('Commit the file'),
        isStackFile
          ? nextStep('Or follow another file', toFollowCommand(deps, { ...source, options: null }, '-c PATH'))
          : follow('Or give Skep the file once', '--local-file PATH=FILE'),
      ];
    case 'ENCRYPTED_FILE':
      return [follow('Give Skep the output of sops --decrypt once', '--local-file PATH=FILE')];
    case 'RELATIVE_MOUNT':
      return [
        follow('Deliver committed files as configs', '--mounts-as-configs'),
        follow('Or mount a folder of the nodes', '--host-folder FOLDER'),
      ];
    default:
      return [];
  }
};

const findInputIssue = (deps: Deps, source: GitSource, inputs: SourceInputs | null): InputIssue | null => {
  if (!inputs)
    return toIssue(
      'NEEDS_INPUT',
      `the options of ${source.stack} were encrypted with another server key`,
      'follow the stack again with all its options',
    );
  const lost = deps.unsentFiles.listLost(source);
  if (lost.length > 0)
    return toIssue(
      'NEEDS_INPUT',
      `the server restarted before it deployed ${lost.join(', ')}, and does not store secrets`,
      'give the files again',
      toFollowCommand(deps, source, ...lost.map((path) => `--local-file ${quoteForShell(path)}=FILE`)),
    );
  if (inputs.status === 'READY' || inputs.status === 'DEPLOYED') return null;
  if (inputs.status === 'UNCONFIRMED_VARIABLES')
    return toIssue(
      'NEEDS_APPROVAL',
      inputs.message,
      'review the commit, then confirm',
      toFollowCommand(deps, source),
    );
  const nextSteps = listObstacleSteps(deps, source, inputs);
  return {
    kind: waitsForVariables(inputs) ? 'NEEDS_INPUT' : 'FAILED',
    failure: toFailureInfo(
      new Failure('INVALID_ARGUMENT', inputs.message, inputs.hint, { nextSteps, isMultiline: true }),
    ),
  };
};

/** Following a stack confirms that its nodes have the committed files that it mounts, as they are at that time. */
const toFilesStatus = (
  { attempt, mountedFiles }: SyncStatus,
  inputs: Pick<ReadyInputs, 'hash' | 'services' | 'mountedFiles'>,
): Partial<SyncStatus> => {
  const confirmed = mountedFiles?.confirmed ?? inputs.mountedFiles;
  const changed = inputs.mountedFiles
    .filter(
      ({ path, objectId }) => !confirmed.some((file) => file.path === path && file.objectId === objectId),
    )
    .map(({ path }) => path);
  return {
    mountedFiles: { confirmed, changed },
    ...(attempt?.inputHash === inputs.hash && { attempt: { ...attempt, services: inputs.services } }),
  };
};

/** @param head has no inputs if the options cannot be decrypted. */
export const toInputStatus = (
  deps: Deps,
  source: GitSource,
  head: { commit: DeployedCommit; inputs: SourceInputs | null },
  now: Date,
): Partial<SyncStatus> => {
  const issue = findInputIssue(deps, source, head.inputs);
  if (!issue) {
    const inputHash = head.inputs?.hash ?? null;
    const isUnchanged = inputHash === source.status.inputHash && isDeployed(source);
    const filesStatus = head.inputs && 'services' in head.inputs && toFilesStatus(source.status, head.inputs);
    return { inputHash, inputIssue: null, ...filesStatus, ...(isUnchanged && { isRestored: false }) };
  }
  const previous = source.status.inputIssue;
  // The issue names the commit that caused it, and not each later one.
  const commit = previous?.failure.message === issue.failure.message ? previous.commit : head.commit;
  return {
    inputIssue: { ...issue, commit, since: previous?.since ?? now.toISOString() },
    ...dropRequest(source.status, issue.failure),
  };
};

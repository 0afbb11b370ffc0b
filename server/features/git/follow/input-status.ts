// Turns the collected inputs of a source into its status.
import { quoteForShell } from '../../../../shared/shell-quote.ts';
import { Failure, toFailureInfo } from '../../../platform/failure.ts';
import type { DeployedCommit } from '../../../swarm/versions/version.ts';
import type { BlockedInputs } from '../inputs/inputs.ts';
import { formatFollowCommand } from './blockers.ts';
import type { RightsDeps } from './rights.ts';
import { dropRequest, type GitSource, type SourceInputs, type SyncIssue, type SyncStatus } from './source.ts';
import { isDeployed } from './sync-state.ts';
import type { UnsentFiles } from './unsent-files.ts';

type Deps = Pick<RightsDeps, 'repositories'> & { unsentFiles: UnsentFiles };
type InputIssue = Omit<SyncIssue, 'commit' | 'since'>;

export const waitsForVariables = ({ status }: BlockedInputs): boolean =>
  status === 'UNCONFIRMED_VARIABLES' || status === 'MISSING_VARIABLES';

const toIssue = (kind: SyncIssue['kind'], message: string, hint: string, command?: string): InputIssue => ({
  kind,
  failure: toFailureInfo(new Failure('INVALID_ARGUMENT', message, command ? `${hint}: ${command}` : hint)),
  ...(command && { command }),
});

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
      formatFollowCommand(deps, source, ...lost.map((path) => `--local-file ${quoteForShell(path)}=FILE`)),
    );
  if (inputs.status === 'READY' || inputs.status === 'DEPLOYED') return null;
  if (inputs.status === 'UNCONFIRMED_VARIABLES')
    return toIssue(
      'NEEDS_APPROVAL',
      inputs.message,
      'review the commit, then confirm',
      formatFollowCommand(deps, source),
    );
  return toIssue(waitsForVariables(inputs) ? 'NEEDS_INPUT' : 'FAILED', inputs.message, inputs.hint);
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
    return { inputHash, inputIssue: null, ...(isUnchanged && { isRestored: false }) };
  }
  const previous = source.status.inputIssue;
  // The issue names the commit that caused it, and not each later one.
  const commit = previous?.failure.message === issue.failure.message ? previous.commit : head.commit;
  return {
    inputIssue: { ...issue, commit, since: previous?.since ?? now.toISOString() },
    ...dropRequest(source.status, issue.failure),
  };
};

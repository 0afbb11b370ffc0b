// Says why a followed stack does not run the files of its branch, and offers the next step.

import { formatActor } from '../../../../shared/activity/describe-record.ts';
import { describeSyncIssue } from '../../../../shared/git-wording.ts';
import { GitSourceDriftDocument } from '../../../generated/documents.ts';
import { useLiveQuery } from '../../live/live.tsx';
import { usePermission } from '../../session/viewer.tsx';
import { Button, LinkButton } from '../../ui/button.tsx';
import { CommitSummary } from '../../ui/commit.tsx';
import { capitalize, formatDateTime } from '../../ui/format.ts';
import { Hint } from '../../ui/hint.tsx';
import { labelMessage } from '../../ui/label-message.ts';
import { Banner } from '../../ui/notice.tsx';
import { type GitSource, getFollowPath, useGitSources } from './sources.ts';
import { useSourceActions } from './use-source-actions.tsx';

const PauseBanner = ({ source }: { source: GitSource }) => {
  const { resume, permissionError } = useSourceActions(source);
  const { pause } = source;
  return (
    pause && (
      <Banner
        is="off"
        title="Syncs are paused"
        actions={
          <Button disabledReason={permissionError} onClick={resume}>
            Resume…
          </Button>
        }
      >
        By {pause.by}, {formatDateTime(pause.at)}
        {pause.reason && ` (${pause.reason})`}. No commit is deployed until someone resumes them.
      </Banner>
    )
  );
};

const IssueBanner = ({ source }: { source: GitSource }) => {
  const { issue, clusterId: cluster, stack, operationId } = source;
  const permissionError = usePermission()('repository:write', { cluster, stack: null });
  if (!issue) return null;
  const { kind, commit, failure } = issue;
  const needsReview = kind === 'NEEDS_APPROVAL' || kind === 'NEEDS_INPUT';
  const actions = needsReview ? (
    <LinkButton href={getFollowPath(cluster, stack)} disabledReason={permissionError}>
      Review
    </LinkButton>
  ) : (
    issue.isRolledBack &&
    operationId && <LinkButton href={`/activity/${operationId}`}>Show the deployment</LinkButton>
  );
  return (
    <Banner
      is={kind === 'FAILED' ? 'bad' : 'warn'}
      title={capitalize(describeSyncIssue(issue))}
      actions={actions}
      below={
        failure.hint &&
        (!needsReview || permissionError) && (
          <div>
            <Hint text={failure.hint} />
          </div>
        )
      }
    >
      <CommitSummary commit={commit} />
      <br />
      <span className="long lines">{labelMessage('Cause', failure.message)}</span>
    </Banner>
  );
};

const DriftBanner = ({ source: { clusterId: cluster, stack } }: { source: GitSource }) => {
  const { data } = useLiveQuery(
    GitSourceDriftDocument,
    { cluster, stack },
    { topics: ['gitSource', 'operation', 'service'] },
  );
  const drift = data?.gitSources[0]?.drift ?? [];
  const services = drift.map(({ service, changedBy }) =>
    changedBy ? `${service} (${formatActor(changedBy)})` : service,
  );
  return (
    drift.length > 0 && (
      <Banner is="warn" title="Changed outside git">
        {services.join(', ')}. The next sync of this stack reverts this. To keep it, commit it or pause the
        syncs.
      </Banner>
    )
  );
};

export const SourceBanner = ({ source }: { source: GitSource }) => {
  if (source.pause) return <PauseBanner source={source} />;
  return source.issue ? <IssueBanner source={source} /> : <DriftBanner source={source} />;
};

const PauseOffer = ({ source }: { source: GitSource }) => {
  const { pause, permissionError } = useSourceActions(source);
  const { stack, repositoryName, paths, isManual } = source;
  return (
    <Banner
      is="warn"
      title={`${stack} follows ${repositoryName}`}
      actions={
        <Button disabledReason={permissionError} onClick={pause}>
          Pause syncs…
        </Button>
      }
    >
      The next {isManual ? 'sync' : 'commit to its files'} reverts what you deploy here. Commit your change to{' '}
      {paths.join(', ')}, or pause the syncs first.
    </Banner>
  );
};

/** For the editor. It shows nothing unless the stack follows git. */
export const FollowedStackNotice = ({ cluster, stack }: { cluster: string; stack: string }) => {
  const [source] = useGitSources(cluster, stack).sources;
  if (!source) return null;
  return source.pause ? <PauseBanner source={source} /> : <PauseOffer source={source} />;
};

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
import { NextStepRow } from '../../ui/next-steps.tsx';
import { Banner } from '../../ui/notice.tsx';
import { ServerText } from '../../ui/server-text.tsx';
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
  const { sync, permissionError: syncError } = useSourceActions(source);
  if (!issue) return null;
  const { kind, commit, failure } = issue;
  const isDataAtRisk = failure.code === 'PROTECTED_DATA';
  const needsReview = kind === 'NEEDS_APPROVAL' || kind === 'NEEDS_INPUT';
  const actions = isDataAtRisk ? (
    <Button disabledReason={syncError} onClick={sync}>
      Review and sync…
    </Button>
  ) : needsReview ? (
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
      <span className="long lines">
        <ServerText label="Cause" text={failure.message} />
      </span>
    </Banner>
  );
};

/** The services of a warning, each with who changed it last. */
const ChangedServices = ({ source, names }: { source: GitSource; names: readonly string[] }) => {
  const { data } = useLiveQuery(
    GitSourceDriftDocument,
    { cluster: source.clusterId, stack: source.stack },
    { topics: ['gitSource', 'operation', 'service'] },
  );
  const authors = new Map(data?.gitSources[0]?.drift?.map(({ service, changedBy }) => [service, changedBy]));
  const describe = (name: string): string => {
    const author = authors.get(name);
    return author ? `${name} (${formatActor(author)})` : name;
  };
  return <span className="long">{names.map(describe).join(', ')}</span>;
};

const WarningBanners = ({ source }: { source: GitSource }) =>
  source.syncWarnings.map(({ code, title, subjects, nextSteps }) => (
    <Banner
      key={code}
      is="warn"
      title={labelMessage('Warning', title)}
      below={
        <div className="strip-details">
          {nextSteps.map((step) => (
            <NextStepRow key={step.text} step={step} clusterId={source.clusterId} />
          ))}
        </div>
      }
    >
      {subjects.length > 0 && <ChangedServices source={source} names={subjects.map(({ name }) => name)} />}
    </Banner>
  ));

export const SourceBanner = ({ source }: { source: GitSource }) =>
  source.pause ? (
    <PauseBanner source={source} />
  ) : (
    <>
      <IssueBanner source={source} />
      <WarningBanners source={source} />
    </>
  );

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

// The part of a stack's page about its git source: the running commit, what waits, and the actions.
import { usePermission } from '../../session/viewer.tsx';
import { Button } from '../../ui/button.tsx';
import { CommitSummary } from '../../ui/commit.tsx';
import { Menu } from '../../ui/menu.tsx';
import { DescriptionList, Section } from '../../ui/page.tsx';
import { State } from '../../ui/state.tsx';
import { SourceBanner } from './source-banners.tsx';
import { type GitSource, getFollowPath, getSyncState } from './sources.ts';
import { useSourceActions } from './use-source-actions.tsx';

const SourceActions = ({ source }: { source: GitSource }) => {
  const { sync, pause, resume, unfollow, permissionError } = useSourceActions(source);
  const followError = usePermission()('repository:write', { cluster: source.clusterId, stack: null });
  return (
    <span className="acts">
      <Button
        disabledReason={permissionError ?? (source.pause ? 'Resume the syncs first' : null)}
        onClick={sync}
      >
        Sync now…
      </Button>
      <Menu
        label="Git actions"
        items={[
          {
            title: source.pause ? 'Resume syncs…' : 'Pause syncs…',
            disabledReason: permissionError,
            onChoose: source.pause ? resume : pause,
          },
          {
            title: 'Change the source',
            text: 'Files, variables and options',
            disabledReason: followError,
            onChoose: getFollowPath(source.clusterId, source.stack),
          },
          null,
          { title: 'Unfollow…', disabledReason: followError ?? permissionError, onChoose: unfollow },
        ]}
      />
    </span>
  );
};

export const GitSourceSection = ({ source }: { source: GitSource }) => {
  const { repositoryName, paths, state, isManual, runningCommit, lastChangeCommit } = source;
  const [is, text] = getSyncState(source);
  return (
    <>
      <SourceBanner source={source} />
      <Section title="Git" end={<SourceActions source={source} />}>
        <DescriptionList
          facts={{
            'Running commit': runningCommit ? (
              <CommitSummary commit={runningCommit} />
            ) : (
              <span className="quiet">None</span>
            ),
            'Not deployed': state === 'OUT_OF_SYNC' &&
              lastChangeCommit &&
              lastChangeCommit.id !== runningCommit?.id && <CommitSummary commit={lastChangeCommit} />,
            Sync: (
              <>
                <State is={is}>{text}</State>
                {isManual && <span className="quiet"> Manual: commits wait for a sync.</span>}
              </>
            ),
            Source: `${repositoryName}: ${paths.join(', ')}`,
          }}
        />
      </Section>
    </>
  );
};

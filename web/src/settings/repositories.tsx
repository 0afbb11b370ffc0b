// The settings page for git repositories: their newest commit, and whether they can be fetched.

import { shortenCommitId } from '../../../shared/git-wording.ts';
import { wholeCluster } from '../../../shared/grants.ts';
import { RemoveRepositoryDocument, RepositorySettingsDocument } from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Dialog, useDialog } from '../ui/dialog.tsx';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { Timestamp } from '../ui/time.tsx';
import { creatorColumn } from './creator-column.ts';
import { SettingsLayout } from './frame.tsx';
import { useClusterNames } from './grant.tsx';
import { type Repository, RepositoryDialog } from './repository-dialog.tsx';
import { HostKeyList } from './repository-fields.tsx';

const formatHead = ({ head }: Repository): string | null =>
  head && `${shortenCommitId(head.id)} ${head.subject}`;

const FetchState = ({ repository: { fetchFailure, fetchedAt } }: { repository: Repository }) => {
  if (fetchFailure) return <State is="warn">Failing: {fetchFailure.message}</State>;
  return fetchedAt ? <Timestamp at={fetchedAt} /> : <State is="busy">Fetching</State>;
};

const DetailsDialog = ({ repository, onClose }: { repository: Repository; onClose: () => void }) => {
  const { name, url, branch, deployKey, hostKeys, variableNames, webhookUrl } = repository;
  return (
    <Dialog title={name} onClose={onClose}>
      <DescriptionList
        facts={{
          URL: url,
          Branch: branch ?? 'The default branch',
          Commit: formatHead(repository),
          'Deploy key': deployKey && <CopyField text={deployKey} label="deploy key" />,
          'Host keys': hostKeys.length > 0 && <HostKeyList hostKeys={hostKeys} />,
          Variables: variableNames.join(', ') || 'None',
          'Webhook URL': <CopyField text={webhookUrl} label="webhook URL" />,
        }}
      />
    </Dialog>
  );
};

const RepositoryMenu = ({ repository }: { repository: Repository }) => {
  const request = useRequest();
  const openDialog = useDialog();
  const { id, name, cluster } = repository;
  const permissionError = usePermission(wholeCluster(cluster.id))('repository:write');
  const removal = createAction(
    request,
    RemoveRepositoryDocument,
    { cluster: cluster.id, repository: id },
    {
      title: 'Remove',
      subject: `the repository ${name}`,
      meaning: 'Its credentials and variables are deleted.',
    },
  );
  return (
    <Menu
      label={`Actions for ${name}`}
      items={[
        {
          title: 'Show details',
          text: 'Deploy key and webhook URL',
          onChoose: () => openDialog((close) => <DetailsDialog repository={repository} onClose={close} />),
        },
        {
          title: 'Change',
          text: 'Branch, credentials and variables',
          disabledReason: permissionError,
          onChoose: () => openDialog((close) => <RepositoryDialog current={repository} onClose={close} />),
        },
        null,
        {
          title: 'Remove',
          isRisky: true,
          disabledReason: permissionError,
          onChoose: () => openDialog((close) => <ActionDialog action={removal} onClose={close} />),
        },
      ]}
    />
  );
};

export default () => {
  const openDialog = useDialog();
  const permissionError = usePermission()('repository:write');
  const formatClusters = useClusterNames();
  // A fetch publishes no event.
  const options = { topics: ['operation'], pollSeconds: 5 } as const;
  const { data, errors, loading, reload } = useLiveQuery(RepositorySettingsDocument, {}, options);
  const columns: readonly Column<Repository>[] = [
    { title: 'Repository', cell: ({ name }) => <b>{name}</b>, sortValue: ({ name }) => name },
    { title: 'Cluster', cell: ({ cluster }) => formatClusters([cluster.id]), breakpoint: 'm' },
    { title: 'URL', cell: ({ url }) => url, breakpoint: 'm' },
    { title: 'Commit', cell: formatHead, breakpoint: 'm' },
    { title: 'Fetched', cell: (repository) => <FetchState repository={repository} /> },
    { ...creatorColumn, breakpoint: 'w' },
    { title: '', cell: (repository) => <RepositoryMenu repository={repository} />, isNumber: true },
  ];
  return (
    <SettingsLayout>
      <Section
        title="Repositories"
        text="Git repositories that stacks can follow"
        end={
          <Button
            disabledReason={permissionError}
            onClick={() => openDialog((close) => <RepositoryDialog current={null} onClose={close} />)}
          >
            Add a repository
          </Button>
        }
      >
        <ErrorList errors={errors} onRetry={reload} />
        {loading && <Loading what="repositories" />}
        {data?.repositories.length === 0 && <p className="quiet">None yet.</p>}
        {data && data.repositories.length > 0 && (
          <Table label="Repositories" items={data.repositories} columns={columns} />
        )}
      </Section>
    </SettingsLayout>
  );
};

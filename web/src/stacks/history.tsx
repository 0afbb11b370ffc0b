// The versions of a stack. Each can be compared, restored, or opened in the editor.
import { StackDriftDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { VersionTable } from '../versions/version-table.tsx';
import RollbackStackDialog from './rollback-dialog.tsx';
import { getEditorPath } from './state.ts';
import { useStackVersions } from './use-versions.ts';

const DriftBanner = ({ cluster, stack }: { cluster: string; stack: string }) => {
  const { data } = useLiveQuery(StackDriftDocument, { cluster, stack }, { topics: ['operation', 'service'] });
  const drifted = data?.stackVersions?.findLast(({ differingServices }) => differingServices?.length);
  if (!drifted?.differingServices) return null;
  return (
    <Banner is="warn" title={`Version ${drifted.number} is not what runs now`}>
      These services differ: {drifted.differingServices.join(', ')}.
    </Banner>
  );
};

export const StackHistory = ({ cluster, name }: { cluster: string; name: string }) => {
  const openDialog = useDialog();
  const { versions, errors, loading, reload } = useStackVersions(cluster, name);
  if (loading) return <Loading what="its history" />;
  return (
    <>
      <ErrorList errors={errors} onRetry={reload} />
      <DriftBanner cluster={cluster} stack={name} />
      {versions.length === 0 ? (
        errors.length === 0 && (
          <p className="quiet">No versions are stored. Skep stores one with each deployment.</p>
        )
      ) : (
        <VersionTable
          subject={{ cluster, kind: 'STACK', name }}
          stack={name}
          versions={versions}
          getMenuItems={({ number, cause }) => [
            {
              title: 'Roll back to it…',
              onChoose: () =>
                openDialog((close) => (
                  <RollbackStackDialog cluster={cluster} name={name} to={number} onClose={close} />
                )),
            },
            {
              title: 'Edit its files',
              disabledReason: cause === 'OBSERVED' ? 'It was saved from the cluster, without files' : null,
              onChoose: getEditorPath(cluster, name, number),
            },
          ]}
        />
      )}
    </>
  );
};

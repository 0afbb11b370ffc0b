// The dialog that edits a service. It previews the changes and sends only those.
import { useRef, useState } from 'react';
import {
  ServiceOptionsDocument,
  UpdateServiceDocument,
  type UpdateServiceInput,
} from '../../generated/documents.ts';
import { createAction } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useLiveQuery, useRequest } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { ChangePreview } from './change-preview.tsx';
import { diffDrafts, type ServiceOptions, toServiceDraft } from './draft.ts';
import { mergeDrafts } from './merge-drafts.ts';
import { OptionFields } from './option-fields.tsx';
import type { ServiceSummary } from './service-actions.ts';
import { useNetworkNames } from './use-network-names.ts';

const EditServiceForm = ({
  service,
  getNetworkName,
  networks,
  onClose,
}: {
  service: ServiceOptions;
  getNetworkName: (id: string) => string;
  networks: readonly string[];
  onClose: () => void;
}) => {
  const current = toServiceDraft(service, getNetworkName);
  const [{ before, draft }, setForm] = useState({ before: current, draft: current });
  // Lists are sent in full, so concurrent changes by others must be merged into the form.
  if (JSON.stringify(current) !== JSON.stringify(before))
    setForm({ before: current, draft: mergeDrafts({ base: before, local: draft, remote: current }) });
  const { input, changes, errors } = diffDrafts(before, draft);
  const action = createAction(
    useRequest(),
    UpdateServiceDocument,
    { ...input, cluster: service.clusterId, service: service.id } as UpdateServiceInput,
    {
      title: 'Apply',
      subject: `changes to ${service.name}`,
      meaning: 'Tasks are replaced as the update policy says.',
    },
  );
  return (
    <ActionDialog
      action={action}
      aside={<ChangePreview title="What changes" changes={changes} />}
      incompleteReason={
        (Object.keys(errors).length > 0 && 'Correct the fields that show an error.') ||
        (changes.length === 0 && 'Nothing was changed yet.')
      }
      onClose={onClose}
    >
      <OptionFields
        draft={draft}
        errors={errors}
        hidden={service.mode === 'REPLICATED' ? [] : ['replicas']}
        networks={networks}
        onChange={(edited) => setForm({ before, draft: edited })}
      />
    </ActionDialog>
  );
};

export const EditServiceDialog = ({ service, onClose }: { service: ServiceSummary; onClose: () => void }) => {
  const { clusterId: cluster, id, name } = service;
  // The form keeps the user's input if a refetch fails or the service is removed. The dry run reports the
  // problem.
  const lastLoaded = useRef<ServiceOptions>(undefined);
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceOptionsDocument,
    { cluster, id, toEdit: true },
    { topics: ['service'], onlyIds: [id] },
  );
  const { getNetworkName, names, isLoaded } = useNetworkNames(cluster);
  if (data?.service?.docker) lastLoaded.current = data.service;
  if (lastLoaded.current && isLoaded)
    return (
      <EditServiceForm
        service={lastLoaded.current}
        getNetworkName={getNetworkName}
        networks={names}
        onClose={onClose}
      />
    );
  const fallback = loading || !isLoaded ? <Loading what="the service" /> : <p>It was removed.</p>;
  return (
    <Dialog title={`Edit ${name}`} onClose={onClose} footer={<Button onClick={onClose}>Cancel</Button>}>
      {errors.length > 0 ? <ErrorList errors={errors} onRetry={reload} /> : fallback}
    </Dialog>
  );
};

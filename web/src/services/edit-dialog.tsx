// Editing a service. It shows the difference, and sends nothing else.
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
import { Errors, Loading } from '../ui/notice.tsx';
import { Difference } from './difference.tsx';
import { changesOf, draftOf, type ServiceOptions } from './draft.ts';
import { onTopOf } from './on-top-of.ts';
import { OptionFields } from './option-fields.tsx';
import type { ServiceSeen } from './service-actions.ts';
import { useNetworkNames } from './use-network-names.ts';

const Form = ({
  service,
  nameOf,
  networks,
  onClose,
}: {
  service: ServiceOptions;
  nameOf: (id: string) => string;
  networks: readonly string[];
  onClose: () => void;
}) => {
  const now = draftOf(service, nameOf);
  const [{ before, draft }, setForm] = useState({ before: now, draft: now });
  // Lists are sent whole, so what others change meanwhile comes into the form.
  if (JSON.stringify(now) !== JSON.stringify(before))
    setForm({ before: now, draft: onTopOf({ before, mine: draft, now }) });
  const { input, changes, errors } = changesOf(before, draft);
  const action = createAction(
    useRequest(),
    UpdateServiceDocument,
    { ...input, cluster: service.clusterId, service: service.id } as UpdateServiceInput,
    {
      title: 'Apply',
      subject: `changes to ${service.name}`,
      meaning: 'Tasks are replaced as the update policy says.',
      permission: 'service:write',
    },
  );
  return (
    <ActionDialog
      action={action}
      aside={<Difference title="What changes" changes={changes} />}
      isComplete={changes.length > 0 && Object.keys(errors).length === 0}
      onClose={onClose}
    >
      <OptionFields
        draft={draft}
        errors={errors}
        hidden={service.mode === 'REPLICATED' ? [] : ['replicas']}
        networks={networks}
        onChange={(typed) => setForm({ before, draft: typed })}
      />
    </ActionDialog>
  );
};

export const EditServiceDialog = ({ service, onClose }: { service: ServiceSeen; onClose: () => void }) => {
  const { clusterId: cluster, id, name } = service;
  // What was typed stays when a later read fails, or the service is gone: the dry run says so.
  const last = useRef<ServiceOptions>(undefined);
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceOptionsDocument,
    { cluster, id, toEdit: true },
    { topics: ['service'], onlyIds: [id] },
  );
  const { nameOf, names, isLoaded } = useNetworkNames(cluster);
  if (data?.service?.docker) last.current = data.service;
  if (last.current && isLoaded)
    return <Form service={last.current} nameOf={nameOf} networks={names} onClose={onClose} />;
  const rest = loading || !isLoaded ? <Loading what="the service" /> : <p>It was removed.</p>;
  return (
    <Dialog title={`Edit ${name}`} onClose={onClose} foot={<Button onClick={onClose}>Cancel</Button>}>
      {errors.length > 0 ? <Errors errors={errors} onRetry={reload} /> : rest}
    </Dialog>
  );
};

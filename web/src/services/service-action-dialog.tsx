// The dialog for an action on services. For scaling, it has a replica count field per service.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { TextField } from '../ui/field.tsx';
import { plural } from '../ui/format.ts';
import { showMessage } from '../ui/message.tsx';
import { buildServiceAction, type ServiceActionName, type ServiceSummary } from './service-actions.ts';

const pastTense = {
  scale: 'Scaled',
  restart: 'Restarted',
  rollBack: 'Rolled back',
  remove: 'Removed',
} as const;

export const ServiceActionDialog = ({
  name,
  services,
  onClose,
}: {
  name: ServiceActionName;
  services: readonly ServiceSummary[];
  onClose: () => void;
}) => {
  const request = useRequest();
  const [replicaTexts, setReplicaTexts] = useState<ReadonlyMap<string, string>>(
    new Map(services.map(({ id, replicas }) => [id, String(replicas ?? 1)])),
  );
  const replicas = new Map(
    [...replicaTexts].filter(([, text]) => /^\d+$/.test(text)).map(([id, text]) => [id, Number(text)]),
  );
  const incompleteReason =
    (replicas.size < services.length && 'Enter a number of tasks.') ||
    (services.every(({ id, replicas: current }) => replicas.get(id) === current) &&
      'Change the number of tasks.');
  return (
    <ActionDialog
      action={buildServiceAction(name, { request, services, replicas })}
      incompleteReason={name === 'scale' && incompleteReason}
      onStart={({ state, warnings }) => {
        // In the other cases the default message stays, which tracks the operation that has not succeeded, or has warnings.
        if (name !== 'scale' && services.length > 1 && state === 'SUCCEEDED' && warnings.length === 0)
          showMessage(`${pastTense[name]} ${plural(services.length, 'service')}.`);
      }}
      onClose={onClose}
    >
      {name === 'scale' &&
        services.map((service) => (
          <TextField
            key={service.id}
            label={services.length === 1 ? 'Tasks' : `Tasks of ${service.name}`}
            hint={`${service.runningTasks ?? 'An unknown number'} of ${service.replicas} run now`}
            type="number"
            min={0}
            value={replicaTexts.get(service.id) ?? ''}
            onChange={(text) => setReplicaTexts(new Map(replicaTexts).set(service.id, text))}
            required
          />
        ))}
    </ActionDialog>
  );
};

// The dialog of an action on services. Scaling asks for numbers.
import { useState } from 'react';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { TextField } from '../ui/field.tsx';
import { showMessage } from '../ui/message.tsx';
import { plural } from '../ui/words.ts';
import { type ServiceActionName, type ServiceSeen, serviceAction } from './service-actions.ts';

const done = { scale: 'Scaled', restart: 'Restarted', rollBack: 'Rolled back', remove: 'Removed' } as const;

export const ServiceActionDialog = ({
  name,
  services,
  onClose,
}: {
  name: ServiceActionName;
  services: readonly ServiceSeen[];
  onClose: () => void;
}) => {
  const request = useRequest();
  const [wanted, setWanted] = useState<ReadonlyMap<string, string>>(
    new Map(services.map(({ id, replicas }) => [id, String(replicas ?? 1)])),
  );
  const replicas = new Map(
    [...wanted].filter(([, text]) => /^\d+$/.test(text)).map(([id, text]) => [id, Number(text)]),
  );
  const isComplete =
    name !== 'scale' ||
    (replicas.size === services.length && services.some(({ id, replicas: now }) => replicas.get(id) !== now));
  return (
    <ActionDialog
      action={serviceAction(name, { request, services, replicas })}
      isComplete={isComplete}
      onStart={({ state }) => {
        // Otherwise the message follows the one operation that has not succeeded.
        if (name !== 'scale' && services.length > 1 && state === 'SUCCEEDED')
          showMessage(`${done[name]} ${plural(services.length, 'service')}.`);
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
            value={wanted.get(service.id) ?? ''}
            onChange={(text) => setWanted(new Map(wanted).set(service.id, text))}
            required
            data-focus
          />
        ))}
    </ActionDialog>
  );
};

// Warns when a network, secret or config is removed that no service uses now, but that a rollback would need.
import { type Action, defineAction } from '../../../operations/action.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { listServiceNames } from '../../clusters/object-rules/visible-names.ts';
import type { ServicesDeps } from '../deps.ts';
import type { SettableFields } from '../swarm-service.ts';

const listReferencedIds = ({ networks, secrets, configs }: SettableFields): string[] => [
  ...networks,
  ...[...secrets, ...configs].map(({ id }) => id),
];

/** Adds this warning to an action that removes one network, secret or config. */
export const withRollbackWarning = <Input, Plan>(deps: ServicesDeps, action: Action<Input, Plan>) =>
  defineAction({
    ...action,
    affectsTasks: false,
    validate: async (plan, operation, transient) => {
      const validation = await action.validate?.(plan, operation, transient);
      const { clusterId, targets } = operation;
      const id = targets[0]?.id ?? null;
      if (clusterId === null || id === null) return validation;
      // The removal does not depend on the services, so a failed read only omits the warning.
      const services = (await deps.services.all(clusterId).catch(ignoreFailure)) ?? [];
      const dependentServices = services.filter(
        ({ previous }) => previous !== null && listReferencedIds(previous).includes(id),
      );
      if (dependentServices.length === 0) return validation;
      const message = `the previous spec of ${listServiceNames(deps, operation, dependentServices)} needs ${targets[0]?.name}; without it, skep service rollback no longer works for them`;
      return {
        ...validation,
        warnings: [...(validation?.warnings ?? []), { code: 'ROLLBACK_NEEDS_IT', message, target: id }],
      };
    },
  });

// A network, secret or config that no service uses may still be what a rollback needs: its removal warns.
import { type Action, defineAction } from '../../operations/action.ts';
import { ignoreFailure } from '../../platform/failure.ts';
import { listServiceNames } from '../clusters/object-rules/visible-names.ts';
import type { ServicesDeps } from './parts.ts';
import type { SettableFields } from './swarm-service.ts';

const idsOf = ({ networks, secrets, configs }: SettableFields): string[] => [
  ...networks,
  ...[...secrets, ...configs].map(({ id }) => id),
];

/** The removal of one network, secret or config, with that warning. */
export const warnOfRollbacks = <Input, Plan>(deps: ServicesDeps, action: Action<Input, Plan>) =>
  defineAction({
    ...action,
    validate: async (plan, operation) => {
      const verdict = await action.validate?.(plan, operation);
      const { clusterId, targets } = operation;
      const id = targets[0]?.id ?? null;
      if (clusterId === null || id === null) return verdict;
      // Where they cannot be read nothing is known of them, and the removal does not depend on it.
      const services = (await deps.services.all(clusterId).catch(ignoreFailure)) ?? [];
      const users = services.filter(({ previous }) => previous !== null && idsOf(previous).includes(id));
      if (users.length === 0) return verdict;
      const message = `the previous spec of ${listServiceNames(deps, operation, users)} needs ${targets[0]?.name}; without it, skep service rollback no longer works for them`;
      return {
        ...verdict,
        warnings: [...(verdict?.warnings ?? []), { code: 'ROLLBACK_NEEDS_IT', message, target: id }],
      };
    },
  });

// Warns when a network, secret or config is removed that no service uses now, but that a rollback would need.
import { findRemovedTarget, type Rule } from '../../../operations/rules.ts';
import { ignoreFailure } from '../../../platform/failure.ts';
import { listServiceNames } from '../../clusters/object-rules/visible-names.ts';
import type { ServicesDeps } from '../deps.ts';
import type { SettableFields } from '../swarm-service.ts';

const listReferencedIds = ({ networks, secrets, configs }: SettableFields): string[] => [
  ...networks,
  ...[...secrets, ...configs].map(({ id }) => id),
];

export const createRollbackRule = (deps: ServicesDeps): Rule => ({
  validate: async (operation) => {
    const removed = findRemovedTarget(operation, ['NETWORK', 'SECRET', 'CONFIG']);
    if (!removed || operation.clusterId === null) return {};
    // The removal does not depend on the services, so a failed read only omits the warning.
    const services = (await deps.services.all(operation.clusterId).catch(ignoreFailure)) ?? [];
    const dependentServices = services.filter(
      ({ previous }) => previous !== null && listReferencedIds(previous).includes(removed.id),
    );
    if (dependentServices.length === 0) return {};
    const message = `the previous spec of ${listServiceNames(deps, operation, dependentServices)} needs ${removed.name}; without it, a rollback no longer works for them`;
    return { warnings: [{ code: 'ROLLBACK_NEEDS_IT', message, target: removed.id }] };
  },
});

// Decides which networks, secrets, configs and volumes outside of its stacks a limited caller may attach: those that
// the stack uses now, those that are approved for it, and for some keys those that it used before.
import type { StackScope } from '../../../../../shared/grants.ts';
import type { DesiredObject } from '../../../../../stack-file/stack.ts';
import { type Approval, type ApprovalKind, isApproved } from '../../../../swarm/approvals/approval.ts';
import { readServiceOptions } from '../../../../swarm/services/options.ts';
import type { Service } from '../../../../swarm/services/swarm-service.ts';
import type { VersionContent } from '../../../../swarm/versions/version.ts';
import { createResourceResolver } from '../approvals/resources.ts';
import { createOutsideVolumeTest, listVolumeNames } from '../foreign-volume.ts';
import { getReferencedIds } from '../references.ts';
import { filterOwnedObjects } from '../stack-scope.ts';
import type { StackState } from '../stack-state.ts';

export type OutsideAccess = {
  /** The cluster's objects that the caller may attach. */
  usable: StackState;
  /** Returns a named volume of the service that the caller may not mount. */
  findForeignVolume(service: DesiredObject): string | undefined;
};

const listSpecVolumes = (services: readonly Pick<DesiredObject, 'spec'>[]): string[] =>
  listVolumeNames(services.map(({ spec }) => readServiceOptions(spec, 'mounts')));

export const getOutsideAccess = (
  stack: string,
  state: { objects: StackState; allServices: readonly Service[] },
  {
    stackScope,
    approvals,
    formerContents,
  }: { stackScope: StackScope; approvals: readonly Approval[]; formerContents: readonly VersionContent[] },
): OutsideAccess => {
  const { objects, allServices } = state;
  if (stackScope === null) return { usable: objects, findForeignVolume: () => undefined };
  const resolve = createResourceResolver(state);
  const hasApproval = (kind: ApprovalKind, name: string): boolean =>
    isApproved(approvals, resolve({ kind, name, readOnly: false }));
  const owned = filterOwnedObjects(objects, { NETWORK: stackScope, SECRET: stackScope, CONFIG: stackScope });
  const allowedIds = new Set([
    ...objects.services.flatMap(({ spec }) => getReferencedIds(spec)),
    ...[owned, ...formerContents].flatMap(({ networks, secrets, configs }) =>
      [...networks, ...secrets, ...configs].map(({ id }) => id),
    ),
  ]);
  const filterUsable = <Item extends { id: string; name: string }>(
    kind: ApprovalKind,
    items: Item[],
  ): Item[] => items.filter(({ id, name }) => allowedIds.has(id) || hasApproval(kind, name));
  const knownVolumes = new Set(
    [objects, ...formerContents].flatMap(({ services }) => listSpecVolumes(services)),
  );
  const isOutside = createOutsideVolumeTest(stack, stackScope, allServices);
  return {
    usable: {
      services: objects.services,
      networks: filterUsable('NETWORK', objects.networks),
      secrets: filterUsable('SECRET', objects.secrets),
      configs: filterUsable('CONFIG', objects.configs),
    },
    findForeignVolume: (service) =>
      listSpecVolumes([service]).find(
        (name) => !knownVolumes.has(name) && isOutside(name, service.name) && !hasApproval('VOLUME', name),
      ),
  };
};

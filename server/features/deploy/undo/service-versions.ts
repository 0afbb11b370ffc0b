// Plans the undo of a service change from the stored versions before and after it.

import { getSpecKind, type ServiceKind } from '../../../swarm/services/kinds/service-kind.ts';
import type { ReadServices } from '../../../swarm/services/read.ts';
import { isSameUserSpec, toServiceSubject } from '../../../swarm/versions/service-state.ts';
import type { VersionStore } from '../../../swarm/versions/store.ts';
import type { Version } from '../../../swarm/versions/version.ts';
import { hasNoReplicas } from '../stacks/releases/release.ts';
import { isJobSpec } from '../stacks/stack-state.ts';
import type { ChangedObject } from './changed-objects.ts';

export type ServiceUndoDeps = {
  services: Pick<ReadServices, 'one'>;
  versions: Pick<VersionStore, 'list' | 'readContent' | 'isEnabled'>;
};

/**
 * How the service compares with the operation's versions. `before` is the number of the version before them.
 * NO_CHANGE: the operation changed nothing. CREATED: there was no service before. BACK: it is as before.
 * AS_MADE: it is as the operation left it. OTHER: it was changed since. `kind` is the one it had before.
 */
export type VersionComparison =
  | { status: 'NOT_STORED' | 'NO_CHANGE' | 'CREATED' }
  | {
      status: 'BACK' | 'AS_MADE' | 'OTHER';
      before: number;
      wasRemoved: boolean;
      kind: ServiceKind;
      isJob: boolean;
      hadReplicas: boolean;
    };

export const compareWithVersions = async (
  { services, versions }: ServiceUndoDeps,
  { id, name, clusterId, changes, operations }: ChangedObject,
): Promise<VersionComparison> => {
  const all = await versions.list(toServiceSubject(clusterId, name));
  const ownVersions = all.filter(
    ({ cause, operationId }) => cause !== 'OBSERVED' && operations.some((item) => item.id === operationId),
  );
  const [last, first] = [ownVersions[0], ownVersions.at(-1)];
  if (!last || !first) {
    const wouldBeStored = operations.every(
      ({ endedAt, warnings, state }) =>
        state !== 'UNRESOLVED' &&
        !warnings.some(({ code }) => code === 'VERSION_NOT_SAVED') &&
        all.some(({ createdAt }) => endedAt !== null && createdAt <= endedAt),
    );
    return { status: wouldBeStored && changes.length === 0 ? 'NO_CHANGE' : 'NOT_STORED' };
  }
  const readService = async (version: Version | undefined) =>
    version && (await versions.readContent(version)).services[0];
  const earlier = all.find(({ number }) => number === first.number - 1);
  const [before, after] = await Promise.all([readService(earlier), readService(last)]);
  if (first.cause === 'CREATE' || (earlier && before?.id !== id)) return { status: 'CREATED' };
  if (!earlier || !before) return { status: 'NOT_STORED' };
  const read = await services.one(clusterId, name);
  const current = read?.stored.spec;
  const recordedKinds = new Map(Object.entries((await versions.readContent(first)).kinds ?? {}));
  const isUnchanged = after && current ? isSameUserSpec(after.spec, current) : !after && !current;
  return {
    status: current && isSameUserSpec(before.spec, current) ? 'BACK' : isUnchanged ? 'AS_MADE' : 'OTHER',
    before: earlier.number,
    wasRemoved: last.cause === 'REMOVE',
    kind: recordedKinds.get(name) ?? getSpecKind(before.spec, read?.tasks).kind,
    isJob: isJobSpec(before.spec),
    hadReplicas: !hasNoReplicas(before.spec),
  };
};

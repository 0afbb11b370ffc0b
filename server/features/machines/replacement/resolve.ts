// Finds the two hosts of a replacement. A repeated request names them as they were called before the first one.
import { findHost } from '../../../hosts/actions.ts';
import type { Host } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import type { Target } from '../../../operations/operation.ts';
import type { Database } from '../../../platform/database/database.ts';
import { Failure } from '../../../platform/failure.ts';
import { remedies } from '../../../platform/remedies.ts';

type Deps = { hosts: Hosts; db: Database };

/** `old` is only an id and a name if it was already replaced. */
type HostPair = { old: Pick<Host, 'id' | 'name'>; replacement: Host };

const maxEarlierOperations = 100;

/** Whether an earlier request knew the host by this name. */
const wasCalled = async ({ db }: Deps, { id }: Host, name: string): Promise<boolean> => {
  const rows = await db.read.operation.findMany({
    where: { action: 'replaceHost', targetsJson: { contains: id } },
    select: { targetsJson: true },
    orderBy: { id: 'desc' },
    take: maxEarlierOperations,
  });
  return rows.some(({ targetsJson }) => {
    const [, replacement]: Target[] = JSON.parse(targetsJson);
    return replacement?.id === id && replacement.name === name;
  });
};

const findFormerHost = ({ replaces }: Host, reference: string): HostPair['old'] | undefined =>
  replaces.find(({ id, name }) => id === reference || name === reference);

/**
 * @param input has ids, except for names that no host in the scope has.
 * @throws Failure NOT_FOUND, INVALID_ARGUMENT
 */
export const findHostPair = async (
  deps: Deps,
  { hostId, replacementId }: { hostId: string; replacementId: string },
  scope: readonly string[] | null,
): Promise<HostPair> => {
  const { hosts } = deps;
  if (!hosts.find(replacementId)) {
    const successor = hosts.list().find(({ replaces }) => replaces.some(({ id }) => id === hostId));
    const renamed = findHost(hosts, successor?.id ?? hostId, scope);
    const old = findFormerHost(renamed, successor ? hostId : renamed.name);
    if (old && (await wasCalled(deps, renamed, replacementId))) return { old, replacement: renamed };
  }
  const replacement = findHost(hosts, replacementId, scope);
  const isSameHost = hostId === replacementId;
  const former = findFormerHost(replacement, isSameHost ? replacement.name : hostId);
  if (former) return { old: former, replacement };
  if (isSameHost)
    throw new Failure(
      'INVALID_ARGUMENT',
      `host ${replacement.name} cannot replace itself`,
      remedies.listHosts,
    );
  return { old: findHost(hosts, hostId, scope), replacement };
};

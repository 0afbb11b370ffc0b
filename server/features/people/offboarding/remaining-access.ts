// Lists what a user or key leaves behind when their own access ends.
import type { Actor } from '../../../audit/actor.ts';
import type { Holder } from './holder.ts';
import type { AccessItem, OffboardingDeps } from './item.ts';
import {
  listAccounts,
  listChangedKeys,
  listEnrolments,
  listInvitations,
  listKeys,
} from './list-credentials.ts';
import { listHosts } from './list-hosts.ts';
import { listClusterSettings, listReceivers, readAuthors } from './list-integrations.ts';
import { listSecrets } from './list-secrets.ts';

/** Keys that have ended count too, because what they created outlives them. */
const collectCreators = ({ apiKeys }: OffboardingDeps, holder: Holder): Map<string, Holder> =>
  new Map([holder, ...apiKeys.listCreatedBy(holder.id)].map((creator) => [creator.id, creator]));

/** The result includes items that the caller may not see. Those that can create others come first. */
export const listRemainingAccess = async (
  deps: OffboardingDeps,
  holder: Holder,
  caller: Actor,
): Promise<AccessItem[]> => {
  const search = { caller, creators: collectCreators(deps, holder) };
  const describeAuthor = await readAuthors(deps, search);
  const items = [
    ...listKeys(deps, search),
    ...listInvitations(deps, search),
    ...(await listEnrolments(deps, search)),
    ...(await listSecrets(deps, search)),
    ...(await listAccounts(deps, search)),
    ...(await listChangedKeys(deps, search)),
    ...listReceivers(deps, search, describeAuthor),
    ...listClusterSettings(deps, search, describeAuthor),
    ...(await listHosts(deps, search)),
  ];
  // A key can be suspect for two reasons.
  const listed = new Set<string>();
  return items.filter(({ kind, id }) => !listed.has(`${kind} ${id}`) && listed.add(`${kind} ${id}`));
};

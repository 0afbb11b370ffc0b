// Lists the keys, invitations, accounts and install commands that a user or key leaves behind.
import { wholeCluster } from '../../../../shared/grants.ts';
import type { ApiKey } from '../../../access/api-keys.ts';
import { canAdminister } from '../../../access/delegation.ts';
import { type Grants, includesOwner, listGrantedClusters } from '../../../access/grants.ts';
import type { Actor } from '../../../audit/actor.ts';
import { nextStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { AccessItem, AccessSearch, OffboardingDeps } from './item.ts';
import { readLastActions, readUsedInvitations } from './recorded-actions.ts';

const describeRights = (
  { principals }: OffboardingDeps,
  caller: Actor,
  grants: Grants,
): Pick<AccessItem, 'clusters' | 'isVisible' | 'obstacle'> => ({
  clusters: listGrantedClusters(grants),
  isVisible: canAdminister(principals, caller, grants),
  obstacle: includesOwner(grants) && !principals.isOwner(caller) ? 'only an owner can revoke it' : undefined,
});

export const listKeys = (deps: OffboardingDeps, { caller, creators }: AccessSearch): AccessItem[] =>
  deps.apiKeys.list().flatMap(({ id, name, grants, createdById, lastUsedAt }) => {
    const creator = creators.get(createdById ?? '');
    if (!creator || !deps.apiKeys.isValid(id)) return [];
    const detail = `is an API key that ${creator.name} created`;
    const item = { kind: 'API_KEY', id, name, lastUsedAt, ...describeRights(deps, caller, grants) } as const;
    if (id === caller.id)
      return {
        ...item,
        detail: `${detail}, and you are using it`,
        nextStep: nextStep('Sign in with your own account, then revoke this key', skep.revokeKey(id)),
      };
    return {
      ...item,
      detail,
      nextStep: nextStep('Revoke it', skep.revokeKey(id)),
      revocation: { mutation: 'revokeApiKey', input: { id } },
    };
  });

/** An invitation whose issuer is disabled counts too, because it works again once the issuer is enabled. */
export const listInvitations = (deps: OffboardingDeps, { caller, creators }: AccessSearch): AccessItem[] =>
  deps.accounts.list().flatMap(({ id, name, grants, invitationExpiresAt }) => {
    const issuer: Actor | null = JSON.parse(deps.accounts.findRow(id)?.invitationIssuerJson ?? 'null');
    if (!issuer || !creators.has(issuer.id) || !invitationExpiresAt) return [];
    if (invitationExpiresAt <= deps.clock.now()) return [];
    return {
      kind: 'INVITATION',
      id: `invitation:${id}`,
      name,
      detail: `has an invitation from ${issuer.name}`,
      ...describeRights(deps, caller, grants),
      nextStep: nextStep('Replace it', skep.inviteAccount(name)),
      // Every update of an account voids its invitation.
      revocation: { mutation: 'updateAccount', input: { account: id } },
    };
  });

const toSuspectKey = (
  deps: OffboardingDeps,
  caller: Actor,
  { id, name, grants, lastUsedAt }: ApiKey,
  detail: string,
): AccessItem => ({
  kind: 'API_KEY',
  id,
  name,
  detail,
  lastUsedAt,
  ...describeRights(deps, caller, grants),
  nextStep: nextStep('If you do not know who uses it, revoke it', skep.revokeKey(id)),
});

/** The holder may know the secret of a colleague's key, and have given that key more permissions. */
export const listChangedKeys = async (
  deps: OffboardingDeps,
  { caller, creators }: AccessSearch,
): Promise<AccessItem[]> => {
  const changes = await readLastActions(deps.db, ['updateApiKey'], creators);
  return deps.apiKeys.list().flatMap((key) => {
    const editor = creators.get(changes.get(key.id)?.actorId ?? '');
    if (!editor || creators.has(key.id) || !deps.apiKeys.isValid(key.id)) return [];
    return toSuspectKey(deps, caller, key, `is an API key whose grants ${editor.name} changed`);
  });
};

/** What a colleague has created is their own, so it is only named, and only if the holder could sign in as them. */
export const listAccounts = async (
  deps: OffboardingDeps,
  { caller, creators }: AccessSearch,
): Promise<AccessItem[]> => {
  const passwordChanges = await readLastActions(deps.db, ['createAccount', 'setPassword'], creators);
  // The issuer of an invitation can use its link too.
  const invitations = await readUsedInvitations(deps.db, creators);
  return deps.accounts.list().flatMap((account): AccessItem | AccessItem[] => {
    const { id, name, grants, createdById, passwordSetAt } = account;
    if (account.disabledAt || !account.hasPassword || creators.has(id)) return [];
    const item = { kind: 'ACCOUNT', id, name, ...describeRights(deps, caller, grants) } as const;
    const creator = creators.get(createdById ?? '');
    const invitation = creator ? undefined : invitations.get(id);
    const change = [passwordChanges.get(id), invitation].find(
      (action) => action && action.at >= passwordSetAt,
    );
    if (change) {
      const author = creators.get(change.actorId)?.name;
      const detail = `an account whose password ${change === invitation ? `was set with an invitation from ${author}` : `${author} set`}`;
      const step = nextStep('Set a new password', skep.setPassword(name));
      const keys = deps.apiKeys.list().filter((key) => key.createdById === id && key.createdAt >= change.at);
      return [
        { ...item, detail: `is ${detail}`, nextStep: step },
        ...keys
          .filter((key) => deps.apiKeys.isValid(key.id))
          .map((key) => toSuspectKey(deps, caller, key, `is an API key of ${name}, ${detail}`)),
      ];
    }
    if (!creator || id === caller.id) return [];
    return {
      ...item,
      detail: `is an account that ${creator.name} created`,
      nextStep: nextStep('If you do not know who uses it, disable it', skep.disableAccount(name)),
    };
  });
};

export const listEnrolments = async (
  { enrolments, principals }: OffboardingDeps,
  { caller, creators }: AccessSearch,
): Promise<AccessItem[]> => {
  const items: AccessItem[] = [];
  for (const { id: createdById, name: creatorName } of creators.values())
    for (const { id, hostName } of await enrolments.list({ onlyOpen: true, createdById }))
      items.push({
        kind: 'ENROLMENT',
        id,
        name: hostName ?? id,
        detail: `is an install command that ${creatorName} created`,
        clusters: null,
        isVisible: principals.authorize(caller, 'host:enrol', wholeCluster(null)),
        nextStep: nextStep('Revoke it', skep.revokeEnrolment(id)),
        revocation: { mutation: 'revokeEnrolment', input: { id } },
      });
  return items;
};

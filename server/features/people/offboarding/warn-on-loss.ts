// Makes the actions that take access from a user or key list what that holder leaves behind.
import { coversPlace, listPlaces } from '../../../../shared/grants.ts';
import { deleteAccountAction, updateAccountAction } from '../../../access/account-actions.ts';
import { revokeApiKeyAction, updateApiKeyAction } from '../../../access/actions.ts';
import { type Grants, includesPermission, listGrantPermissions } from '../../../access/grants.ts';
import type { AccountDeps } from '../../../access/managed-accounts.ts';
import { revokeSessionAction } from '../../../access/revoke-session.ts';
import { isOidcUser } from '../../../access/users.ts';
import type { Action, AnyAction } from '../../../operations/action.ts';
import type { Operation } from '../../../operations/operation.ts';
import { withRules } from '../../../operations/rules.ts';
import { nextStep, type SkepCommand } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { warnAboutRemainingAccess } from './findings.ts';
import { findHolderById } from './holder.ts';
import type { OffboardingDeps } from './item.ts';
import { listRemainingAccess } from './remaining-access.ts';

/** `command` also revokes what the holder leaves behind. */
type AccessLoss = { holderId: string; command: SkepCommand | null };

const isNarrowed = (before: Grants, after: Grants): boolean =>
  before.some((grant) =>
    listGrantPermissions(grant).some((permission) =>
      listPlaces(grant).some(
        (place) => !after.some((other) => includesPermission(other, permission) && coversPlace(other, place)),
      ),
    ),
  );

const warnOnLoss = <Input, Plan>(
  deps: OffboardingDeps,
  action: Action<Input, Plan>,
  findLoss: (plan: Plan, operation: Operation) => AccessLoss | null,
): AnyAction =>
  withRules(action, [
    {
      validate: async (operation) => {
        // The parent of a step reports what remains after all of its steps.
        const loss = operation.parentId ? null : findLoss(operation.plan as Plan, operation);
        const holder = loss && findHolderById(deps, loss.holderId);
        if (!holder) return {};
        const remaining = await listRemainingAccess(deps, holder, operation.actor);
        // To replace a key, its user creates a successor with it, and then revokes it with that successor.
        const items = remaining.filter(({ id }) => holder.kind !== 'API_KEY' || id !== operation.actor.id);
        const step =
          loss.command && holder.id !== operation.actor.id
            ? nextStep(
                'Revoke the keys, invitations and install commands, and rotate the join tokens',
                loss.command,
              )
            : null;
        return { warnings: warnAboutRemainingAccess(operation, holder, items, step) };
      },
    },
  ]);

export const createAccessLossActions = (deps: OffboardingDeps & AccountDeps): AnyAction[] => {
  const { apiKeys, accounts, users, sessions, principals } = deps;
  return [
    warnOnLoss(deps, updateAccountAction(deps), ({ id, rights, disabled }) => {
      const account = accounts.find(id);
      // A plan of 0.2.0 has one grant instead of a list.
      return account && (disabled || (Array.isArray(rights) && isNarrowed(account.grants, rights)))
        ? { holderId: id, command: skep.revokeUserAccess(account.name, { disable: disabled === true }) }
        : null;
    }),
    // The name may belong to someone else by the time that the command runs.
    warnOnLoss(deps, deleteAccountAction(deps), ({ id }) => ({
      holderId: id,
      command: skep.revokeUserAccess(id, { disable: true }),
    })),
    warnOnLoss(deps, updateApiKeyAction(apiKeys, principals), ({ id, grants }) =>
      isNarrowed(apiKeys.find(id)?.grants ?? [], grants) ? { holderId: id, command: null } : null,
    ),
    warnOnLoss(deps, revokeApiKeyAction(apiKeys, principals), ({ id }) => ({
      holderId: id,
      command: skep.revokeKeyAccess(id),
    })),
    // An OpenID user has no account, so an admin removes them by ending their last session.
    warnOnLoss(deps, revokeSessionAction(deps), ({ id, holderId }, { actor }) => {
      const user = users.find(holderId);
      const isLast = !sessions.list().some((other) => other.holderId === holderId && other.id !== id);
      return user && isOidcUser(user) && isLast && holderId !== actor.id
        ? { holderId, command: skep.revokeUserAccess(holderId, { disable: true }) }
        : null;
    }),
  ];
};

// The revokeAccess action, which ends the access of a user or key, and the credentials that they leave behind.

import * as z from 'zod';
import { describeAction } from '../../../../shared/activity/verbs.ts';
import { assertCanManage, getRecordedCluster } from '../../../access/delegation.ts';
import { type AccountDeps, endAccess } from '../../../access/managed-accounts.ts';
import { isOidcUser } from '../../../access/users.ts';
import type { Actor } from '../../../audit/actor.ts';
import { defineAction, type Run } from '../../../operations/action.ts';
import { optional } from '../../../operations/input.ts';
import { defineMutation, type MutationRequest } from '../../../operations/mutation.ts';
import type { Operation, Warning } from '../../../operations/operation.ts';
import { catchFailure, Failure } from '../../../platform/failure.ts';
import { referenceSchema } from '../../../platform/reference-schema.ts';
import { remedies } from '../../../platform/remedies.ts';
import { describeItems, warnAboutRemainingAccess } from './findings.ts';
import { findHolder, type Holder } from './holder.ts';
import type { AccessItem, OffboardingDeps } from './item.ts';
import { listRemainingAccess } from './remaining-access.ts';

type Deps = OffboardingDeps & AccountDeps;
type Plan = { holderId: string; keepHolder: boolean; keptIds: string[] };

export const revokeAccessMutation = defineMutation(
  'revokeAccess',
  'key:admin',
  z.object({
    holder: referenceSchema,
    keepHolder: optional(z.boolean(), false),
    keep: optional(z.array(referenceSchema).max(1_000), []),
  }),
);

/** @throws Failure FORBIDDEN, NOT_FOUND, AMBIGUOUS_REFERENCE */
const requireManagedHolder = (deps: Deps, reference: string, actor: Actor): Holder => {
  const holder = findHolder(deps, reference, actor);
  if (!holder) throw new Failure('NOT_FOUND', `no user or API key ${reference}`, remedies.listAccounts);
  assertCanManage(deps.principals, actor, holder.grants, 'revoke an owner’s access');
  return holder;
};

/** @throws Failure NOT_FOUND or AMBIGUOUS_REFERENCE, because a typing error would revoke what a pipeline needs. */
const selectKeptItem = ({ name }: Holder, items: readonly AccessItem[], reference: string): AccessItem => {
  const visible = items.filter(({ isVisible }) => isVisible);
  const named = visible.filter((item) => item.name.toLowerCase() === reference.trim().toLowerCase());
  const revocable = named.filter(({ revocation }) => revocation);
  const found = visible.find(({ id }) => id === reference);
  if (!found && revocable.length > 1)
    throw new Failure(
      'AMBIGUOUS_REFERENCE',
      `${reference} matches ${revocable.map(({ id }) => id).join(', ')}`,
      'use the ids of those to keep',
    );
  const item = found ?? revocable[0] ?? named[0];
  if (item) return item;
  throw new Failure(
    'NOT_FOUND',
    `${reference} cannot be kept, because it is not among what ${name} leaves behind`,
    'to see that list, send a dry run that keeps nothing',
  );
};

const isToRevoke = ({ keptIds }: Plan, { id, revocation }: AccessItem): boolean =>
  revocation !== undefined && !keptIds.includes(id);

const findObstacle = ({ isVisible, obstacle }: AccessItem): string | undefined =>
  isVisible ? obstacle : 'you may not see it';

/** Warns about what stays on purpose. */
const listWarnings = (
  { users }: Deps,
  operation: Operation,
  plan: Plan,
  holder: Holder,
  items: readonly AccessItem[],
): Warning[] => {
  const retained = items.filter((item) => !isToRevoke(plan, item));
  const warnings = warnAboutRemainingAccess(operation, holder, retained);
  const user = users.find(holder.id);
  if (!user || !isOidcUser(user) || plan.keepHolder) return warnings;
  const message = `${holder.name} can sign in again until you remove them from their groups at the OpenID provider`;
  return [...warnings, { code: 'CAN_SIGN_IN_AGAIN', message, target: holder.id }];
};

const endOwnAccess = async (
  deps: Deps,
  run: Run,
  { holderId: id, keepHolder }: Plan,
  holder: Holder,
): Promise<void> => {
  const plan = async (): Promise<MutationRequest | null> => {
    if (deps.apiKeys.isValid(id)) return { mutation: 'revokeApiKey', input: { id } };
    const isEnabled = deps.accounts.find(id)?.disabledAt === null;
    return isEnabled ? { mutation: 'updateAccount', input: { account: id, disabled: true } } : null;
  };
  const name = holder.kind === 'PERSON' ? 'disable the account' : 'revoke the key';
  if (!keepHolder) await run.child('holder', plan, { name, target: id });
  if (holder.kind === 'PERSON' && id !== run.operation.actor.id)
    await run.step('end the sessions', id, () => endAccess(deps, id));
};

/** @returns why the item was not revoked, or null. */
const revokeItem = async (run: Run, item: AccessItem, request: MutationRequest): Promise<string | null> => {
  // The step does not name the item, because more callers may read this operation than its child.
  const name =
    item.kind === 'INVITATION' ? 'void an invitation' : describeAction(request.mutation, [], 'base');
  const child = await run.child(item.id, async () => request, { name }).catch(catchFailure);
  if (child instanceof Failure) return child.details.title ?? child.message;
  // These say which hosts an install command has added.
  for (const warning of child?.warnings ?? []) run.warn(warning);
  return null;
};

export const revokeAccessAction = (deps: Deps) =>
  defineAction({
    ...revokeAccessMutation,
    traits: { stackAccess: 'none' },
    writes: null,
    writesServerData: true,
    namedTargets: ({ holder }) => [{ kind: 'PERSON', name: holder }],
    resolve: async ({ holder: reference, keepHolder, keep }, { actor }) => {
      const holder = requireManagedHolder(deps, reference, actor);
      const { kind, id, name, grants } = holder;
      if (id === actor.id && !keepHolder)
        throw new Failure(
          'INVALID_ARGUMENT',
          `you are signed in as ${name}, so this would lock you out`,
          'use another key or account',
        );
      const items = keep.length > 0 ? await listRemainingAccess(deps, holder, actor) : [];
      const keptIds = keep.map((kept) => selectKeptItem(holder, items, kept).id);
      return {
        clusterId: getRecordedCluster(deps.principals, actor, grants),
        plan: { holderId: id, keepHolder, keptIds },
        targets: [{ kind, id, name }],
        locks: [`access:${id}`],
      };
    },
    validate: async (plan, operation) => {
      const holder = requireManagedHolder(deps, plan.holderId, operation.actor);
      // A real run reports what remains at its end.
      if (!operation.dryRun) return undefined;
      const items = await listRemainingAccess(deps, holder, operation.actor);
      const warnings = listWarnings(deps, operation, plan, holder, items);
      const blocked = items.filter((item) => isToRevoke(plan, item) && findObstacle(item));
      if (blocked.length === 0) return { warnings };
      const summary = `you cannot revoke all that ${holder.name} leaves behind, so the change will fail in part`;
      const finding = describeItems(operation, summary, blocked, (item) => `stays: ${findObstacle(item)}`);
      return { warnings: [{ code: 'ACCESS_NOT_REVOCABLE', target: holder.id, ...finding }, ...warnings] };
    },
    execute: (run, plan) =>
      run.forEachTarget(async () => {
        const { operation } = run;
        const holder = requireManagedHolder(deps, plan.holderId, operation.actor);
        await endOwnAccess(deps, run, plan, holder);
        const causes = new Map<string, string | null>();
        let items: AccessItem[];
        let attempts: number;
        // The list is read again after each round, because a key can create others until it is revoked.
        do {
          attempts = causes.size;
          items = await listRemainingAccess(deps, holder, operation.actor);
          for (const item of items) {
            if (!item.revocation || !isToRevoke(plan, item) || causes.has(item.id)) continue;
            const obstacle = run.cancel.aborted ? 'the operation was cancelled' : findObstacle(item);
            causes.set(item.id, obstacle ?? (await revokeItem(run, item, item.revocation)));
          }
        } while (causes.size > attempts);
        for (const warning of listWarnings(deps, operation, plan, holder, items)) run.warn(warning);
        const left = items.filter((item) => isToRevoke(plan, item));
        if (left.length === 0) return;
        const { message, ...details } = describeItems(
          operation,
          `the access of ${holder.name} is revoked only in part`,
          left,
          ({ id }) => `still works: ${causes.get(id) ?? 'it was revealed or issued again meanwhile'}`,
        );
        throw new Failure('PARTIAL', message, 'remove the cause, then repeat the request', details);
      }),
  });

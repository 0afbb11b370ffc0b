// The action that approves the selected requirements of one or several stacks.
import { isFinal } from '../../../shared/operation-states.ts';
import { type ApprovalResourceInput, ApproveStackDocument } from '../../generated/documents.ts';
import type { Action } from '../actions/action.ts';
import type { LiveOperation } from '../live/store.ts';
import { RequestError, type RequestFn } from '../live/transport.ts';
import type { Requirement } from './requirements.ts';

/** `grantees` is null unless the requirement amounts to root. */
export type Selection = { requirement: Requirement; grantees: string[] | null };

const toResources = ({
  requirement: { kind, name, readOnly, objectId },
  grantees,
}: Selection): ApprovalResourceInput[] =>
  kind && name ? [{ kind, name, readOnly, objectId, grantees }] : [];

/** Submitting again continues, because each step has an idempotency key. */
const createUnfinishedError = (stack: string): RequestError =>
  new RequestError([
    {
      code: 'BUSY',
      message: `the approval for ${stack} has not ended yet`,
      hint: 'choose Approve again to continue',
    },
  ]);

export const createApproveAction = (
  request: RequestFn,
  cluster: string,
  subject: string,
  selections: readonly Selection[],
): Action => {
  const inputs = [...new Set(selections.map(({ requirement }) => requirement.stack))].map((stack) => ({
    cluster,
    stack,
    resources: selections.filter(({ requirement }) => requirement.stack === stack).flatMap(toResources),
  }));
  const isMultiStep = inputs.length > 1;
  return {
    title: 'Approve',
    subject,
    meaning: 'Anyone who can deploy a stack can then use exactly what you select. Nothing is deployed.',
    permission: 'service:write',
    key: JSON.stringify(inputs),
    isMultiStep,
    ...(isMultiStep && {
      phrases: {
        base: `approve resources for all ${inputs.length} stacks`,
        doing: `approving resources for ${inputs.length} stacks`,
        done: `approved resources for ${inputs.length} stacks`,
      },
    }),
    // The stacks take turns, because the approvals of a cluster share one lock.
    run: async (args) => {
      let last: LiveOperation | undefined;
      for (const [index, input] of inputs.entries()) {
        const wait = !args.dryRun && { waitSeconds: 45, idempotencyKey: `${args.idempotencyKey}-${index}` };
        last = (await request(ApproveStackDocument, { input: { ...input, ...args, ...wait } })).act;
        if (!isFinal(last.state)) throw createUnfinishedError(input.stack);
        if (last.state !== 'SUCCEEDED') break;
      }
      if (!last) throw new Error('nothing to approve');
      return last;
    },
  };
};

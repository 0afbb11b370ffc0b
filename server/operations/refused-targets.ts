// The targets of an operation that was refused before they were resolved.
import { redactText } from '../../shared/redact.ts';
import type { Actor } from '../audit/actor.ts';
import type { AuditTarget } from '../audit/record.ts';
import type { AnyAction } from './action.ts';
import { omitCommonInput } from './input.ts';
import type { Target } from './operation.ts';

/** Returns undefined if the actor may not see the object, because the refusal would reveal it. */
export type FindTargetName = (actor: Actor, kind: string, id: string) => Promise<string | undefined>;

/** A lookup can query the database, and a request can have thousands of targets. */
const maxLookups = 20;

/** @param requested the targets as the input names them. The console sends ids. */
export const toRefusedTargets = (
  findName: FindTargetName,
  actor: Actor,
  requested: readonly { kind: string; name: string }[],
): Promise<Target[]> =>
  Promise.all(
    requested.map(async ({ kind, name }, index): Promise<Target> => {
      const found = index < maxLookups ? await findName(actor, kind, name) : undefined;
      // The name is raw user input, so it could contain a secret.
      return { kind, name: redactText(found ?? name), id: null, state: 'PENDING', failure: null };
    }),
  );

const maxDeniedNameLength = 255;

/** A caller without the permission chooses these names, so only a few short ones are recorded. */
export const toDeniedTargets = async (
  findName: FindTargetName,
  actor: Actor,
  action: AnyAction,
  input: Record<string, unknown>,
): Promise<AuditTarget[]> => {
  const parsed = action.input.safeParse(omitCommonInput(input));
  const named = parsed.success ? (action.namedTargets?.(parsed.data) ?? []) : [];
  const targets = await toRefusedTargets(findName, actor, named.slice(0, maxLookups));
  return targets.map(({ kind, id, name }) => ({ kind, id, name: name.slice(0, maxDeniedNameLength) }));
};

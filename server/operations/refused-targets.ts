// The targets of a request that was refused or denied before they were resolved.
import { redactText } from '../../shared/redact.ts';
import type { Actor } from '../audit/actor.ts';
import type { AuditTarget } from '../audit/record.ts';
import type { AnyAction } from './action.ts';
import { omitCommonInput } from './input.ts';

type NamedTarget = { kind: string; name: string };
/** Machines have an id and nodes a cluster, so that the audit log finds the request by them. */
export type FoundTarget = { name: string; id?: string; clusterId?: string };
/** `cluster` is the id or name in the input. */
type Lookup = { actor: Actor; cluster: string | null; includesHiddenMachines: boolean };
type NamedTargets = { targets: AuditTarget[]; clusterId: string | null };

/** Returns undefined if the actor may not see the object, because the refusal would reveal it. */
export type FindTarget = (lookup: Lookup, target: NamedTarget) => Promise<FoundTarget | undefined>;

/** A lookup can query the database, and a request can have thousands of targets. */
const maxLookups = 20;

const getClusterReference = (input: unknown): string | null => {
  const { cluster } = input as { cluster?: unknown };
  return typeof cluster === 'string' ? cluster : null;
};

const findTargets = async (
  findTarget: FindTarget,
  lookup: Lookup,
  named: readonly NamedTarget[],
): Promise<NamedTargets> => {
  const found = await Promise.all(named.slice(0, maxLookups).map((target) => findTarget(lookup, target)));
  const [clusterId = null, ...others] = new Set(found.flatMap((target) => target?.clusterId ?? []));
  return {
    // The name is raw user input, so it could contain a secret.
    targets: named.map(({ kind, name }, index) => ({
      kind,
      id: found[index]?.id ?? null,
      name: redactText(found[index]?.name ?? name),
    })),
    clusterId: others.length === 0 ? clusterId : null,
  };
};

/** @param named the targets as the input names them. The console sends ids. */
export const findRefusedTargets = (
  findTarget: FindTarget,
  actor: Actor,
  input: unknown,
  named: readonly NamedTarget[],
): Promise<NamedTargets> =>
  findTargets(
    findTarget,
    { actor, cluster: getClusterReference(input), includesHiddenMachines: false },
    named,
  );

/**
 * A caller without the permission chooses these names, so only a few are recorded. It gets nothing of them
 * back, and can read the record only if it can see its machines.
 */
export const findDeniedTargets = async (
  findTarget: FindTarget,
  actor: Actor,
  action: AnyAction,
  input: Record<string, unknown>,
): Promise<NamedTargets> => {
  const parsed = action.input.safeParse(omitCommonInput(input));
  const named = (parsed.success ? (action.namedTargets?.(parsed.data) ?? []) : []).slice(0, maxLookups);
  const lookup = { actor, cluster: getClusterReference(input), includesHiddenMachines: true };
  return findTargets(findTarget, lookup, named);
};

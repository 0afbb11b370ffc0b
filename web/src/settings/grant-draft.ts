// A grant while it is edited in a form.
import type { GrantInput, GrantPartsFragment, Role } from '../../generated/documents.ts';

/** Null means "all". An empty list or text is incomplete, and never widens the grant. */
export type GrantDraft = {
  id: number;
  role: Role;
  permissions: readonly string[];
  clusters: readonly string[] | null;
  /** Names and patterns, as typed. */
  stacks: string | null;
};

export const toGrantDrafts = (grants: readonly GrantPartsFragment[]): GrantDraft[] =>
  grants.map(({ role, permissions, clusters, stacks }, id) => ({
    id,
    role,
    permissions,
    clusters,
    stacks: stacks?.join(', ') ?? null,
  }));

export const toGrantScope = ({
  clusters,
  stacks,
}: GrantDraft): { clusters: string[] | null; stacks: string[] | null } => ({
  clusters: clusters && [...clusters],
  stacks: stacks?.split(/[\s,;]+/).filter(Boolean) ?? null,
});

export const toGrantInputs = (drafts: readonly GrantDraft[]): GrantInput[] =>
  drafts.map((draft) =>
    draft.role === 'OWNER'
      ? { role: draft.role }
      : { role: draft.role, permissions: [...draft.permissions], ...toGrantScope(draft) },
  );

/** Returns what is missing from the grants, or undefined. */
export const findGrantsError = (drafts: readonly GrantDraft[]): string | undefined => {
  for (const [index, { clusters, stacks }] of toGrantInputs(drafts).entries()) {
    if (clusters?.length === 0) return `Select a cluster for role ${index + 1}.`;
    if (stacks?.length === 0) return `Enter a stack for role ${index + 1}.`;
  }
  return undefined;
};

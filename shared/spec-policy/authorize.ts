// Compares the findings of a spec with a caller's permissions or an agent's allow list.
import type { AccessLevel, Finding } from './finding.ts';

/** `mayControlEngine` implies `mayPrivileged`. Older servers and stored plans omit it. */
export type HostAccessPermissions = {
  readonly mayPrivileged: boolean;
  readonly mayControlEngine?: boolean | null;
};

/** `summary` lists all findings of that level. */
export type Denial = { readonly level: AccessLevel; readonly summary: string };

const maxListed = 10;

/** Returns the highest level of findings that the permissions do not cover, or null if they cover all. */
export function findDenial(findings: readonly Finding[], permissions: HostAccessPermissions): Denial | null {
  const levels: AccessLevel[] = ['invalid'];
  if (!permissions.mayControlEngine) levels.push('engine');
  if (!permissions.mayControlEngine && !permissions.mayPrivileged) levels.push('privileged');
  for (const level of levels) {
    const descriptions = [
      ...new Set(findings.filter((finding) => finding.level === level).map((finding) => finding.description)),
    ];
    if (descriptions.length === 0) continue;
    const more = descriptions.length > maxListed ? ` and ${descriptions.length - maxListed} more` : '';
    const consequence = level === 'engine' ? ', which counts as access that controls the engine' : '';
    return { level, summary: `${descriptions.slice(0, maxListed).join(', ')}${more}${consequence}` };
  }
  return null;
}

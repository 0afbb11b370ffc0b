// Compares the findings of a spec with the rights of a caller or the allow list of an agent.
import type { AccessLevel, Finding } from './finding.ts';

/** Older servers and stored plans do not have `mayControlEngine`. It includes `mayPrivileged`. */
export type Rights = { readonly mayPrivileged: boolean; readonly mayControlEngine?: boolean | null };

/** `summary` lists all findings of that level. */
export type Denial = { readonly level: AccessLevel; readonly summary: string };

const maxListed = 10;

/** The highest level among the findings that the rights do not cover; null if they cover all. */
export function findDenial(findings: readonly Finding[], rights: Rights): Denial | null {
  const levels: AccessLevel[] = ['invalid'];
  if (!rights.mayControlEngine) levels.push('engine');
  if (!rights.mayControlEngine && !rights.mayPrivileged) levels.push('privileged');
  for (const level of levels) {
    const all = [...new Set(findings.filter((each) => each.level === level).map((each) => each.description))];
    if (all.length === 0) continue;
    const more = all.length > maxListed ? ` and ${all.length - maxListed} more` : '';
    const consequence = level === 'engine' ? ', which counts as access that controls the engine' : '';
    return { level, summary: `${all.slice(0, maxListed).join(', ')}${more}${consequence}` };
  }
  return null;
}

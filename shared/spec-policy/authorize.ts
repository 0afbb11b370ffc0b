// Compares the findings of a spec with a caller's permissions or an agent's allow list.

import { formatNames } from '../format-names.ts';
import type { AccessFinding, AccessLevel } from './finding.ts';

/** `mayControlEngine` implies `mayPrivileged`. Older servers and stored plans omit it. */
export type HostAccessPermissions = {
  readonly mayPrivileged: boolean;
  readonly mayControlEngine?: boolean | null;
};

/** `summary` lists all findings of that level. */
export type Denial = { readonly level: AccessLevel; readonly summary: string };

const maxListed = 10;

/** Returns the highest level of findings that the permissions do not cover, or null if they cover all. */
export function findDenial(
  findings: readonly AccessFinding[],
  permissions: HostAccessPermissions,
): Denial | null {
  const levels: AccessLevel[] = ['invalid'];
  if (!permissions.mayControlEngine) levels.push('engine');
  if (!permissions.mayControlEngine && !permissions.mayPrivileged) levels.push('privileged');
  for (const level of levels) {
    const denied = findings.filter((finding) => finding.level === level);
    if (denied.length > 0) return { level, summary: summarizeFindings(denied) };
  }
  return null;
}

/** Lists the findings, first those that control the engine. */
export function summarizeFindings(findings: readonly AccessFinding[]): string {
  const engineFindings = findings.filter(({ level }) => level === 'engine');
  const listed = new Set(engineFindings.map(({ description }) => description));
  const engine = listDescriptions(engineFindings);
  const others = listDescriptions(findings.filter(({ description }) => !listed.has(description)));
  return [engine && `${engine}, which counts as access that controls the engine`, others]
    .filter(Boolean)
    .join(', and ');
}

function listDescriptions(findings: readonly AccessFinding[]): string {
  const descriptions = [...new Set(findings.map(({ description }) => description))];
  return formatNames(descriptions, maxListed);
}

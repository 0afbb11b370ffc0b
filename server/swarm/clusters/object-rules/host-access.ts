// Turns the findings of the spec policy into a refusal, or into what a manager's agent must allow.
import { findDenial, type HostAccessPermissions } from '../../../../shared/spec-policy/authorize.ts';
import type { Finding } from '../../../../shared/spec-policy/finding.ts';
import { Failure } from '../../../platform/failure.ts';

/** The entries that a manager's agent must have in its allow list. */
export const requiredAllowances = (findings: readonly Finding[]): string[] => [
  ...(findings.length > 0 ? ['services:privileged'] : []),
  ...(findings.some(({ level }) => level === 'engine') ? ['services:engine'] : []),
];

/** Returns null if the caller's permissions cover all findings. */
export const hostAccessFailure = (
  findings: readonly Finding[],
  permissions: HostAccessPermissions,
): Failure | null => {
  const denial = findDenial(findings, permissions);
  if (denial === null) return null;
  if (denial.level === 'invalid')
    return new Failure('NOT_ALLOWED', denial.summary, 'use an absolute path, or the mount type volume');
  if (denial.level === 'engine')
    return new Failure(
      'FORBIDDEN',
      `${denial.summary}: requires the permission service:engine, and managers whose agents allow services:engine`,
      'no role includes it; an admin must add it to your key, and paste the line of skep host add --allow services:engine on the managers',
    );
  return new Failure(
    'FORBIDDEN',
    `${denial.summary}: requires the permission service:privileged`,
    'no role includes it; an admin must add it to your key',
  );
};

/** @returns the entries that the agent must allow. @throws Failure FORBIDDEN, NOT_ALLOWED */
export const authorizeHostAccess = (
  findings: readonly Finding[],
  permissions: HostAccessPermissions,
): string[] => {
  const failure = hostAccessFailure(findings, permissions);
  if (failure) throw failure;
  return requiredAllowances(findings);
};

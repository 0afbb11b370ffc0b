// Detects API keys that expire soon. Only a key that is in use gets a warning; any other is a note.

import { formatTime } from '../../../../shared/format-time.ts';
import { type ApiKey, isSignInLinkKey } from '../../../access/api-keys.ts';
import { viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { DetectedProblem } from './problem.ts';

const dayMs = 86_400_000;
const noticeMs = 14 * dayMs;
/** A monthly pipeline counts as in use from the first day of the notice. */
const maxIdleMs = noticeMs + 31 * dayMs;
/** The warning outlasts the key, because its end would tell the channels that all is well. */
const afterExpiryMs = 7 * dayMs;
/** A key for one job or one day is meant to expire. */
const minLifetimeMs = dayMs;

const detectExpiringKey = (key: ApiKey, now: Date): DetectedProblem[] => {
  const { id, name, createdAt, expiresAt, lastUsedAt, revokedAt } = key;
  if (expiresAt === null || revokedAt !== null || isSignInLinkKey(key)) return [];
  const lifetimeMs = expiresAt.getTime() - createdAt.getTime();
  const remainingMs = expiresAt.getTime() - now.getTime();
  const isInUse = lastUsedAt !== null && expiresAt.getTime() - lastUsedAt.getTime() <= maxIdleMs;
  // The expiry was computed by a client, whose clock can differ.
  if (Math.round(lifetimeMs / dayMs) * dayMs <= minLifetimeMs) return [];
  if (remainingMs > noticeMs || remainingMs <= (isInUse ? -afterExpiryMs : 0)) return [];
  const usage = lastUsedAt ? (isInUse ? 'is in use' : 'was not used lately') : 'was never used';
  return [
    {
      kind: 'API_KEY_EXPIRES',
      // A key for a week must not raise a warning as soon as it is created.
      severity: isInUse && remainingMs <= lifetimeMs / 2 ? 'WARNING' : 'NOTE',
      clusterId: null,
      subject: { kind: 'SERVER', id: `key-${id}`, name },
      what: `the API key ${name} ${remainingMs > 0 ? 'expires' : 'expired'} on ${formatTime(expiresAt)}`,
      since: null,
      cause:
        remainingMs > 0 ? `it ${usage}, and cannot be extended` : 'it was in use, and is refused from now on',
      next: viewStep(
        'Create a new key, put it wherever this one is used, then revoke this one',
        skep.revokeKey(id),
      ),
      graceMs: 0,
    },
  ];
};

export const detectExpiringKeys = (keys: readonly ApiKey[], now: Date): DetectedProblem[] =>
  keys.flatMap((key) => detectExpiringKey(key, now));

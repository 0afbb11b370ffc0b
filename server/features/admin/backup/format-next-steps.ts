// Tells the operator what to do and to review after a restore.
import { toSingleLine } from '../../../../shared/printable.ts';
import { sh } from '../../../../shared/shell-quote.ts';
import type { PendingRevocations } from './pending-revocations.ts';

const formatBulletSection = (heading: string, items: readonly string[]): string[] =>
  items.length === 0 ? [] : [heading, ...items.map((item) => `  - ${toSingleLine(item)}`)];

/** @param pending null if nothing is known. */
export const formatRevocations = (data: string, pending: PendingRevocations | null): string[] => [
  ...formatBulletSection(
    'When the server starts, it repeats what was revoked, deleted or disabled after the backup. It will:',
    pending?.revocations.map(({ description }) => description) ?? [],
  ),
  ...formatBulletSection(
    'These were changed after the backup, and have their old values again. Review them:',
    pending?.changes ?? [],
  ),
  ...(pending?.isComplete
    ? []
    : [
        'Accounts, API keys, hosts, webhooks and repositories that were revoked, deleted or disabled after the backup',
        'may work again, and so may old passwords, second factors and grants. Review them:',
        '  skep account ls; skep key ls; skep host ls; skep webhook ls; skep notify ls; skep repo ls',
      ]),
  sh`If you cannot sign in, run this while the server runs: skep-server sign-in-link --data ${data}`,
  'Skep no longer knows who revealed a join token or an unlock key after the backup. If in doubt, rotate them.',
];

const confirmEnrolmentsStep = `
  5. Install commands that may have been revoked after the backup add no hosts until you confirm them.
     List them with skep enrolment ls, revoke any that must stay revoked, then run: skep enrolment confirm --all`;

export const formatNextSteps = (
  data: string,
  startCommand: string,
  pending: PendingRevocations | null,
  maySuspendEnrolments: boolean,
): string => `
Next:
  1. Make sure that the old server is stopped for good. Then start this one: ${startCommand}
     Open operations end as UNRESOLVED and are not repeated. Old event cursors get CURSOR_TOO_OLD.
     Stacks that follow git wait for a confirmation if their files changed after the backup: see skep problems.
  2. Check the audit records restored and commandsOfLostTime, and run: skep audit verify
  3. ${formatRevocations(data, pending).join('\n     ')}
  4. If hosts stay offline and the audit log has a record otherServer, start the server once with SKEP_TAKE_OVER set to
     the generation in that record.${maySuspendEnrolments ? confirmEnrolmentsStep : ''}`;

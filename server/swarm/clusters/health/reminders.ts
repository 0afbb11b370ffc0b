// What should be done about a cluster some day soon, or was forgotten: old tokens, expiring certificates, keys that nobody
// has, managers that do not tolerate a failure. Pure: the time is an argument.
import { X509Certificate } from 'node:crypto';
import { sh } from '../../../../shared/shell-word.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { formatNextStep, type NextStep, nextStep } from '../../../operations/next-step.ts';
import { withoutNewCertificate } from '../changes/ca-rotation.ts';
import type { Cluster, TokenRole } from '../cluster.ts';
import type { NodeObservation } from '../observe/observation.ts';
import { managersSeen } from './manager-states.ts';
import { quorumOf } from './quorum.ts';

export const reminderCodes = {
  JOIN_TOKEN_OLD: 'A join token is at least six months old.',
  ROOT_CERTIFICATE_EXPIRES: 'The root certificate expires within 90 days or has expired.',
  CA_ROTATION_BLOCKED: 'A rotation of the root CA waits for nodes that are not Ready.',
  UNLOCK_KEY_NOT_KEPT: 'Autolock is on, and the current unlock key was never fetched through Skep.',
  MANAGER_LOCKED: 'A manager needs its unlock key.',
  SINGLE_MANAGER: 'There is only one manager. If you lose it, you lose the cluster.',
  EVEN_MANAGERS:
    'With an even number of managers, the cluster tolerates no more failures than with one fewer.',
} as const;
export type ReminderCode = keyof typeof reminderCodes;

export type Reminder = {
  code: ReminderCode;
  /** Tells reminders with the same code apart. It is a part of stored problem ids, so a value never changes. */
  key: string;
  /** The message without its consequences. */
  title: string;
  message: string;
  next: NextStep;
  /** The same in one line. */
  hint: string;
  /** Since when it is so; null: not known. */
  since: Date | null;
  /** When it is to be done at the latest; past: overdue. Null: as soon as it can be. */
  due: Date | null;
};

/** Docker advises to rotate join tokens at least every six months (docs.docker.com, manage nodes in a swarm). */
const tokenMonths = 6;
const rootNoticeMs = 90 * 24 * 3_600_000;

const monthsAfter = (date: Date, months: number): Date => {
  const after = new Date(date);
  after.setUTCMonth(after.getUTCMonth() + months);
  return after;
};

/** Join tokens that should have been rotated by now: since when each is the one that it is, and when it was due. */
export const overdueTokens = (
  { tokens, createdAt, swarm }: Cluster,
  now: Date,
): { role: TokenRole; since: Date; due: Date }[] =>
  swarm === null
    ? []
    : (['WORKER', 'MANAGER'] as const satisfies readonly TokenRole[]).flatMap((role) => {
        const since = tokens[role].seenAt ?? tokens[role].rotatedAt ?? createdAt;
        const due = monthsAfter(since, tokenMonths);
        return now < due ? [] : [{ role, since, due }];
      });

type Told = Omit<Reminder, 'hint'>;

/** @param rest continues the title, with its own punctuation. */
const wording = (title: string, rest = ''): Pick<Reminder, 'title' | 'message'> => ({
  title,
  message: `${title}${rest}`,
});

const ofTokens = (cluster: Cluster, now: Date): Told[] =>
  overdueTokens(cluster, now).map(({ role, since, due }) => ({
    code: 'JOIN_TOKEN_OLD',
    key: role.toLowerCase(),
    ...wording(`the ${role.toLowerCase()} join token is at least six months old`),
    next: nextStep(
      'Rotate it; members are not affected',
      `skep swarm join-token --rotate ${role.toLowerCase()}`,
      {
        name: 'rotateJoinToken',
        input: { cluster: cluster.id, role },
      },
    ),
    since,
    due,
  }));

/** By the swarm as it was read: it is asked for after every change of a node. */
const expiries = new WeakMap<object, Date | null>();
const expiryOf = (swarm: Cluster['swarm']): Date | null => {
  if (!swarm?.trustRoot) return null;
  const known = expiries.get(swarm);
  if (known !== undefined) return known;
  let expiry: Date | null = null;
  try {
    expiry = new Date(new X509Certificate(swarm.trustRoot).validTo);
  } catch {
    // It is not known.
  }
  expiries.set(swarm, expiry);
  return expiry;
};

const ofRoot = ({ id, swarm }: Cluster, now: Date): Told[] => {
  const due = expiryOf(swarm);
  return due === null || due.getTime() - now.getTime() > rootNoticeMs
    ? []
    : [
        {
          code: 'ROOT_CERTIFICATE_EXPIRES',
          key: '--rotate',
          ...wording(
            `the root certificate ${due < now ? 'expired' : 'expires'} on ${due.toISOString().slice(0, 10)}`,
            '; without it, no node can join or renew its certificate',
          ),
          next: nextStep('Rotate the root CA', 'skep swarm ca --rotate', {
            name: 'rotateCA',
            input: { cluster: id },
          }),
          since: null,
          due,
        },
      ];
};

const ofRotation = ({ swarm, nodes }: Cluster): Told[] => {
  if (!swarm?.rootRotationInProgress) return [];
  const waits: NodeObservation[] = withoutNewCertificate({ swarm, nodes: [...nodes.values()] }).filter(
    ({ status }) => status.state !== 'READY',
  );
  return waits.length === 0
    ? []
    : [
        {
          code: 'CA_ROTATION_BLOCKED',
          key: 'ls',
          ...wording(
            `the rotation of the root CA waits for ${waits.map(({ hostname, status }) => `${hostname} (${status.state})`).join(', ')}`,
          ),
          next: nextStep(
            'Bring these nodes back or remove them; the rotation then continues',
            'skep node ls',
          ),
          since: null,
          due: null,
        },
      ];
};

const ofUnlockKey = ({ swarm, unlockKey: { revealedAt, seenAt } }: Cluster): Told[] =>
  !swarm?.unlockKeyDigest || (revealedAt !== null && (seenAt === null || revealedAt >= seenAt))
    ? []
    : [
        {
          code: 'UNLOCK_KEY_NOT_KEPT',
          key: 'unlock-key',
          ...wording(
            'autolock is on, but the current unlock key was never fetched through Skep',
            '; without it, managers cannot start again',
          ),
          next: nextStep('Save the key outside the swarm', 'skep swarm unlock-key'),
          since: seenAt,
          due: null,
        },
      ];

const ofManagers = (cluster: Cluster, hosts: Hosts): Told[] => {
  const managers = managersSeen(cluster, hosts);
  const { tolerates } = quorumOf(managers.length, managers.length);
  const now = { since: null, due: null };
  return [
    ...managers
      .filter(({ state }) => state === 'LOCKED')
      .map(({ name, host }) => ({
        ...now,
        code: 'MANAGER_LOCKED' as const,
        key: name,
        ...wording(`${name} needs its unlock key and does not work as a manager until then`),
        next: nextStep(
          'Unlock it',
          sh`skep swarm unlock --host ${name}`,
          host && { name: 'unlockHosts', input: { hosts: [host.id] } },
        ),
      })),
    ...(managers.length === 1
      ? [
          {
            ...now,
            code: 'SINGLE_MANAGER' as const,
            key: 'node',
            ...wording('there is only one manager', '; if you lose it, you lose the cluster'),
            next: nextStep('Promote two more nodes', 'skep node promote NODE NODE'),
          },
        ]
      : []),
    ...(managers.length > 0 && managers.length % 2 === 0
      ? [
          {
            ...now,
            code: 'EVEN_MANAGERS' as const,
            key: 'node',
            ...wording(
              `${managers.length} managers tolerate the loss of ${tolerates}`,
              `, the same as ${managers.length - 1}`,
            ),
            next: nextStep('Promote one more manager', 'skep node promote NODE'),
          },
        ]
      : []),
  ];
};

/** @param now so that a test can be in seven months. */
export const remindersOf = (cluster: Cluster, hosts: Hosts, now: Date): Reminder[] =>
  cluster.dissolvedAt
    ? []
    : [
        ...ofManagers(cluster, hosts),
        ...ofRotation(cluster),
        ...ofUnlockKey(cluster),
        ...ofRoot(cluster, now),
        ...ofTokens(cluster, now),
      ].map((told) => ({ ...told, hint: formatNextStep(told.next) }));

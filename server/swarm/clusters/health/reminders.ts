// Computes a cluster's maintenance reminders: old tokens, expiring certificates, unsaved keys, and manager
// counts that tolerate too few failures. All functions are pure and take the time as an argument.
import { X509Certificate } from 'node:crypto';
import type { Hosts } from '../../../hosts/registry.ts';
import { formatNextStep, mutationStep, type NextStep, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import { findNodesWithOldCertificate } from '../changes/ca-rotation.ts';
import { type Cluster, type TokenRole, tokenRoles } from '../cluster.ts';
import type { NodeObservation } from '../observe/observation.ts';
import { listUnlockSteps } from './locked-managers.ts';
import { listManagers } from './manager-states.ts';
import { computeQuorum, describeEvenManagers, isReachable } from './quorum.ts';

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
  /**
   * Distinguishes reminders with the same code. It is part of stored problem ids, so a value must never
   * change.
   */
  key: string;
  /** The node that it is about, if any. */
  nodeId?: string;
  /** What is due, in a few words. */
  title: string;
  /** Why it matters. It does not repeat the title. */
  cause: string;
  /** Stands alone, without the title. */
  message: string;
  next: NextStep;
  /** What to do, as one line. */
  hint: string;
  /** When the condition started, or null if unknown. */
  since: Date | null;
  /** The deadline, which is in the past if overdue. Null means as soon as possible. */
  due: Date | null;
};

/** Docker advises to rotate join tokens at least every six months (docs.docker.com, manage nodes in a swarm). */
const maxTokenAgeMonths = 6;
const rootNoticeMs = 90 * 24 * 3_600_000;

const addMonths = (date: Date, months: number): Date => {
  const after = new Date(date);
  after.setUTCMonth(after.getUTCMonth() + months);
  return after;
};

/**
 * Returns the join tokens that are overdue for rotation, each with the time since which it has been in use
 * and its due date.
 */
export const findOverdueTokens = (
  { tokens, createdAt, swarm }: Cluster,
  now: Date,
): { role: TokenRole; since: Date; due: Date }[] =>
  swarm === null
    ? []
    : tokenRoles.flatMap((role) => {
        const since = tokens[role].seenAt ?? tokens[role].rotatedAt ?? createdAt;
        const due = addMonths(since, maxTokenAgeMonths);
        return now < due ? [] : [{ role, since, due }];
      });

type ReminderDraft = Omit<Reminder, 'hint' | 'message'> & Partial<Pick<Reminder, 'hint' | 'message'>>;

const getTokenReminders = (cluster: Cluster, now: Date): ReminderDraft[] =>
  findOverdueTokens(cluster, now).map(({ role, since, due }) => ({
    code: 'JOIN_TOKEN_OLD',
    key: role.toLowerCase(),
    title: `the ${role.toLowerCase()} join token is at least six months old`,
    cause: 'anyone who has seen the token in that time can still join a node',
    next: mutationStep('Rotate it; members are not affected', skep.rotateJoinToken(role), cluster.id),
    since,
    due,
  }));

/** Cached per swarm observation, because the expiry is needed after every node change. */
const expiries = new WeakMap<object, Date | null>();
const getRootExpiry = (swarm: Cluster['swarm']): Date | null => {
  if (!swarm?.trustRoot) return null;
  const cached = expiries.get(swarm);
  if (cached !== undefined) return cached;
  let expiry: Date | null = null;
  try {
    expiry = new Date(new X509Certificate(swarm.trustRoot).validTo);
  } catch {
    // The certificate cannot be parsed, so its expiry is unknown.
  }
  expiries.set(swarm, expiry);
  return expiry;
};

const getRootReminders = ({ id, swarm }: Cluster, now: Date): ReminderDraft[] => {
  const due = getRootExpiry(swarm);
  return due === null || due.getTime() - now.getTime() > rootNoticeMs
    ? []
    : [
        {
          code: 'ROOT_CERTIFICATE_EXPIRES',
          key: '--rotate',
          title: `the root certificate ${due < now ? 'expired' : 'expires'} on ${due.toISOString().slice(0, 10)}`,
          cause: 'without a valid root certificate, no node can join or renew its certificate',
          next: mutationStep('Rotate the root CA', skep.rotateCA(), id),
          since: null,
          due,
        },
      ];
};

const getRotationReminders = ({ swarm, nodes }: Cluster): ReminderDraft[] => {
  if (!swarm?.rootRotationInProgress) return [];
  const blocking: NodeObservation[] = findNodesWithOldCertificate({
    swarm,
    nodes: [...nodes.values()],
  }).filter(({ status }) => status.state !== 'READY');
  return blocking.length === 0
    ? []
    : [
        {
          code: 'CA_ROTATION_BLOCKED',
          key: 'ls',
          title: `the rotation of the root CA waits for ${blocking.map(({ hostname, status }) => `${hostname} (${status.state})`).join(', ')}`,
          cause: 'a node gets its new certificate only while it is Ready',
          next: viewStep(
            'Bring these nodes back or remove them; the rotation then continues',
            skep.listNodes(),
          ),
          since: null,
          due: null,
        },
      ];
};

const getUnlockKeyReminders = ({ swarm, unlockKey: { revealedAt, seenAt } }: Cluster): ReminderDraft[] =>
  !swarm?.unlockKeyDigest || (revealedAt !== null && (seenAt === null || revealedAt >= seenAt))
    ? []
    : [
        {
          code: 'UNLOCK_KEY_NOT_KEPT',
          key: 'unlock-key',
          title: 'autolock is on, but the current unlock key was never fetched through Skep',
          cause: 'without the key, managers cannot start again',
          next: viewStep('Save the key outside the swarm', skep.showUnlockKey()),
          since: seenAt,
          due: null,
        },
      ];

/** Only the problem checks whether the workers can be promoted without stopping a service. */
const formatManagerHint = (missing: string): string =>
  `Add ${missing}. See whether to promote workers or to add machines: skep problems`;

const getManagerReminders = (cluster: Cluster, hosts: Hosts): ReminderDraft[] => {
  const managers = listManagers(cluster, hosts);
  const { tolerates } = computeQuorum(managers.length, managers.length);
  const lossOfManager = `if you lose the manager ${managers[0]?.name}, you lose the cluster`;
  const undated = { since: null, due: null };
  // With a dead manager, the cluster tolerates less, and one more manager is not the remedy.
  const hasDeadManager = managers.some(({ node }) => node.status.state === 'DOWN' && !isReachable(node));
  return [
    ...managers
      .filter(({ state }) => state === 'LOCKED')
      .map((manager) => ({
        ...undated,
        code: 'MANAGER_LOCKED' as const,
        key: manager.name,
        nodeId: manager.node.id,
        title: `the manager ${manager.name} needs its unlock key`,
        cause: 'with autolock, a manager that has restarted does not work until it is unlocked',
        next: listUnlockSteps(cluster, [manager])[0],
      })),
    ...(managers.length === 1
      ? [
          {
            ...undated,
            code: 'SINGLE_MANAGER' as const,
            key: 'node',
            title: 'there is only one manager',
            cause: lossOfManager,
            message: lossOfManager,
            hint: formatManagerHint('two managers'),
            next: viewStep('Promote two more nodes', skep.promoteNodes(['NODE', 'NODE'])),
          },
        ]
      : []),
    ...(managers.length > 0 && managers.length % 2 === 0 && !hasDeadManager
      ? [
          {
            ...undated,
            code: 'EVEN_MANAGERS' as const,
            key: 'node',
            title: `${managers.length} managers tolerate the loss of ${tolerates}`,
            cause: describeEvenManagers(managers.length),
            message: describeEvenManagers(managers.length),
            hint: formatManagerHint('a manager'),
            next: viewStep('Promote one more manager', skep.promoteNodes(['NODE'])),
          },
        ]
      : []),
  ];
};

/** @param now is an argument so that tests can use a date months ahead. */
export const getReminders = (cluster: Cluster, hosts: Hosts, now: Date): Reminder[] =>
  cluster.dissolvedAt
    ? []
    : [
        ...getManagerReminders(cluster, hosts),
        ...getRotationReminders(cluster),
        ...getUnlockKeyReminders(cluster),
        ...getRootReminders(cluster, now),
        ...getTokenReminders(cluster, now),
      ].map((draft) => ({
        hint: formatNextStep(draft.next),
        message: `${draft.title}; ${draft.cause}`,
        ...draft,
      }));

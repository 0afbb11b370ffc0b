// Records denials: the first ones individually and a flood as counts, so that an attacker cannot fill the
// audit log.

import { redact } from '../../shared/redact.ts';
import { type Failure, toFailureInfo } from '../platform/failure.ts';
import { createLoop } from '../platform/loop.ts';
import { shortenFinding, shortenTargets, shortenToFit } from '../platform/shorten.ts';
import type { Actor } from './actor.ts';
import type { AuditDeps } from './deps.ts';
import type { AuditTarget } from './record.ts';

export type Denial = {
  /** The requested mutation or field, or `authenticate`, `attachAgent` or `enrolHost`. */
  action: string;
  actor: Actor;
  failure: Failure;
  /** What the request named. A record that combines several denials has only those that have an id. */
  targets?: readonly AuditTarget[];
  clusterId?: string | null;
  requestId?: string | null;
  sourceAddress: string | null;
};

export type Denials = ReturnType<typeof createDenials>;

/** A caller without a valid key. */
export const anonymousActor: Actor = { kind: 'ANONYMOUS', id: 'anonymous', name: 'without a valid key' };

type DenialGroup = {
  denial: Denial;
  /** How many were recorded individually since the group started. */
  written: number;
  /** Counted since the last summary. */
  counted: number;
  from: Date;
  to: Date;
  /** The targets of the counted denials, by id. */
  targets: Map<string, AuditTarget>;
};

const maxCombinedTargets = 20;
/** The caller chooses the targets, and a failure can quote them. The record and its event each store both. */
const maxFieldBytes = 8_000;

/**
 * The first three denials of an authenticated caller are recorded individually for each action. Of other
 * denials, only the first is.
 */
const getIndividualLimit = ({ failure }: Denial): number => (failure.code === 'FORBIDDEN' ? 3 : 1);

const addTargets = (group: DenialGroup, targets: readonly AuditTarget[]): void => {
  for (const target of targets)
    if (target.id !== null && group.targets.size < maxCombinedTargets) group.targets.set(target.id, target);
};

/**
 * Denials with the same source, code, actor, action and cluster form a group. The first ones of a group are written at
 * once, and the rest of each interval becomes one record with `input { count from to }`. A group ends after
 * an interval without denials.
 *
 * @param sourceKey maps the addresses that count as one source to the same key.
 * @param intervalMs the time between two summaries.
 * @param maxGroups the limit of concurrent groups. Further denials are grouped by their code alone.
 */
export const createDenials = ({
  events,
  audit,
  sourceKey,
  clock,
  log,
  intervalMs = 60_000,
  maxGroups = 1_000,
}: Omit<AuditDeps, 'db'> & {
  sourceKey: (address: string | null) => string;
  intervalMs?: number;
  maxGroups?: number;
}) => {
  const groups = new Map<string, DenialGroup>();

  const getGroup = (denial: Denial): DenialGroup => {
    const { failure, actor, action, sourceAddress, clusterId } = denial;
    const key = JSON.stringify([sourceKey(sourceAddress), failure.code, actor.id, action, clusterId]);
    const found = groups.get(key);
    if (found) return found;
    const now = clock.now();
    const initial = { written: 0, counted: 0, from: now, to: now, targets: new Map<string, AuditTarget>() };
    if (groups.size < maxGroups) {
      const group = { ...initial, denial };
      groups.set(key, group);
      return group;
    }
    const overflowKey = JSON.stringify([failure.code]);
    const group = groups.get(overflowKey) ?? {
      ...initial,
      denial: {
        ...denial,
        targets: [],
        clusterId: null,
        action: 'various',
        actor: anonymousActor,
        requestId: null,
        sourceAddress: null,
      },
    };
    groups.set(overflowKey, group);
    return group;
  };

  const write = (denial: Denial, input: unknown): Promise<void> =>
    events.transact(async (tx, emit) => {
      // A cluster's auditors can read its records, and the hint can list the caller's grants for other clusters.
      const failure = { ...toFailureInfo(denial.failure), ...(denial.clusterId && { hint: null }) };
      await audit.append(tx, emit, {
        ...denial,
        targets: shortenToFit(redact([...(denial.targets ?? [])]), maxFieldBytes, shortenTargets),
        failure: shortenToFit(redact(failure), maxFieldBytes, shortenFinding),
        phase: 'DENIED',
        input,
      });
    });

  const writeSummaries = async (): Promise<void> => {
    for (const [key, group] of [...groups]) {
      const { counted: count, from, to, denial } = group;
      if (count === 0) {
        groups.delete(key);
        continue;
      }
      const targets = [...group.targets.values()];
      group.counted = 0;
      group.targets.clear();
      await write({ ...denial, targets, requestId: null }, { count, from, to }).catch((error: unknown) => {
        if (group.counted === 0) group.to = to;
        group.counted += count;
        group.from = from;
        addTargets(group, targets);
        log.warn({ err: error, count }, 'denials were counted and could not be recorded yet');
      });
    }
  };
  const loop = createLoop({
    intervalMs,
    isFixedRate: true,
    onError: (err) => log.error({ err }, 'denials could not be summarized'),
    clock,
  });
  loop.start(writeSummaries, { delayMs: intervalMs });

  const count = (group: DenialGroup, { targets = [] }: Denial): void => {
    addTargets(group, targets);
    const now = clock.now();
    if (group.counted === 0) group.from = now;
    group.to = now;
    group.counted += 1;
  };

  const recordDenial = async (denial: Denial): Promise<void> => {
    const group = getGroup(denial);
    if (group.written < getIndividualLimit(group.denial)) {
      group.written += 1;
      return write(denial, { count: 1 }).catch((error: unknown) => {
        count(group, denial);
        throw error;
      });
    }
    count(group, denial);
  };

  return {
    /**
     * Resolves when the denial is recorded or counted.
     * @throws if the first of its group cannot be recorded.
     */
    denied: recordDenial,
    /** Like `denied`, for callers that cannot wait. A failure to record is logged. */
    note: (denial: Denial): void =>
      void recordDenial(denial).catch((error: unknown) =>
        log.error({ err: error, action: denial.action }, 'a denial could not be recorded'),
      ),
    /** Records the pending counts and stops the timer. */
    stop: async (): Promise<void> => {
      await loop.stop();
      await writeSummaries();
    },
  };
};

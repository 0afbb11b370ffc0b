// Compares what Skep reported with what really happened, according to the simulation's journal and the
// agents' journals.
import type { Effect } from '../../../lab/simulated/effect.ts';
import { type JournalLine, readJournal } from '../../support/agent-journal.ts';
import type { Arena } from './arena.ts';
import type { StoredOperation, StoredState } from './database.ts';

type StartedCommand = { id: string; hostname: string; kind: string; args: any; at: number };

/** Several processes on one machine read their clocks with millisecond precision. */
const slackMs = 20;

const listStartedCommands = (lines: readonly JournalLine[], hostname: string): StartedCommand[] => {
  const acceptedById = new Map(lines.flatMap((line) => (line.state === 'accepted' ? [[line.id, line]] : [])));
  return lines.flatMap(({ state, id, at }) => {
    const accepted = acceptedById.get(id);
    return state === 'started' && accepted?.kind !== undefined
      ? [{ id, hostname, kind: accepted.kind, args: accepted.args, at }]
      : [];
  });
};

/** Returns whether the command can have caused the effect. */
const causesEffect = ({ kind, args }: StartedCommand, { path, subject, new: value }: Effect): boolean => {
  if (path === 'joined') return kind === 'JoinSwarm';
  if (path === 'left') return kind === 'LeaveSwarm' && args.nodeId === subject;
  if (path === 'listed') return kind === 'RemoveNode' && args.node === subject;
  if (path.startsWith('token.'))
    return /^Rotate/.test(kind) && (args.role ?? path.slice(6)) === path.slice(6);
  if (path === 'spec') return /Swarm|CA|Cluster/.test(kind);
  if (kind !== 'UpdateNode' || args.node !== subject) return false;
  if (path === 'role') return args.role === value;
  if (path === 'availability') return args.availability === value;
  const key = path.slice('labels.'.length);
  return value === null
    ? args.removeLabels.includes(key)
    : args.setLabels.some(
        (label: { key: string; value: string }) => label.key === key && label.value === value,
      );
};

/**
 * Every effect comes from a command that was started earlier, and a command starts once and takes effect once
 * (promises 1 and 3).
 */
export const checkEffects = (
  { system }: Arena,
  effects: readonly Effect[],
  { commands, operations, records }: StoredState,
): string[] => {
  const faults: string[] = [];
  const started = system.members.flatMap((member) =>
    listStartedCommands(readJournal(member), member.host.hostname),
  );
  const startCounts = new Map<string, number>();
  for (const { id } of started) startCounts.set(id, (startCounts.get(id) ?? 0) + 1);
  for (const [id, count] of startCounts) if (count > 1) faults.push(`command ${id} was begun ${count} times`);
  const rows = new Map(commands.map((row) => [row.id, row]));
  const byId = new Map(operations.map((operation) => [operation.id, operation]));
  const intents = new Map(
    records.flatMap(({ phase, operationId, at }) =>
      phase === 'INTENT' && operationId !== null ? [[operationId, at] as const] : [],
    ),
  );
  const effectCounts = new Map<string, number>();
  for (const effect of effects) {
    // Skep cannot know that a manager was just cut off while the others still report it as reachable.
    if (effect.quorum?.before === true && !effect.quorum.after && !effect.quorum.reportedAfter)
      faults.push(`quorum was lost by a change of ours: ${JSON.stringify(effect)}`);
    if (effect.through === null) continue;
    const cause = started
      .filter(({ hostname, at }) => hostname === effect.through && at <= effect.at + slackMs)
      .filter((command) => causesEffect(command, effect))
      .at(-1);
    const description = `${effect.path} of ${effect.subject} to ${JSON.stringify(effect.new)} (effect ${effect.seq})`;
    if (!cause) {
      faults.push(`${description} came through ${effect.through}, and no command did it`);
      continue;
    }
    const key = `${cause.id} ${effect.subject} ${effect.path}`;
    effectCounts.set(key, (effectCounts.get(key) ?? 0) + 1);
    if ((effectCounts.get(key) ?? 0) > 1)
      faults.push(`command ${cause.id} took effect twice: ${description}`);
    const row = rows.get(cause.id);
    const operation = row && byId.get(row.operationId);
    if (!operation) {
      faults.push(`${description} is of command ${cause.id}, which is of no operation on record`);
      continue;
    }
    if ((intents.get(operation.id) ?? Number.POSITIVE_INFINITY) > effect.at + slackMs)
      faults.push(
        `${description} happened before the intent of ${operation.action} ${operation.id} was on record`,
      );
    const target = operation.targets.find(({ id }) => id === effect.subject);
    const isDefiniteFailure =
      target?.state === 'FAILED' && !/^(NOT_OBSERVED|OUTCOME_UNKNOWN)$/.test(target.failure?.code ?? '');
    if (operation.action === 'updateNodeLabels' && isDefiniteFailure)
      faults.push(
        `${description} happened, and ${operation.id} says for sure that it did not: ${JSON.stringify(target?.failure)}`,
      );
  }
  return faults;
};

/**
 * Returns whether a field had the expected value at some moment between `from` and `to`. `first` is its
 * initial value if the changes do not give one.
 */
const hadValueBetween = (
  changes: readonly Effect[],
  expected: unknown,
  from: number,
  to: number,
  first: unknown,
): boolean => {
  let value = changes[0]?.old ?? first;
  let since = Number.NEGATIVE_INFINITY;
  for (const change of changes) {
    if (value === expected && since <= to && change.at >= from) return true;
    value = change.new;
    since = change.at;
  }
  return value === expected && since <= to;
};

type ExpectedValue = { subject: string; path: string; value: unknown; first: unknown };

/** Returns the values that a target of a node mutation must have had at some moment while it ran. */
const getExpectedValues = ({ action, input }: StoredOperation, subject: string): ExpectedValue[] => {
  switch (action) {
    case 'updateNodeLabels':
      return [
        ...(input.set ?? []).map(({ key, value }: { key: string; value: string | null }) => ({
          subject,
          path: `labels.${key}`,
          value: value ?? '',
          first: null,
        })),
        ...(input.remove ?? []).map((key: string) => ({
          subject,
          path: `labels.${key}`,
          value: null,
          first: null,
        })),
      ];
    case 'setNodeAvailability':
      return [{ subject, path: 'availability', value: input.availability.toLowerCase(), first: 'active' }];
    case 'drainNodes':
      return [{ subject, path: 'availability', value: 'drain', first: 'active' }];
    case 'promoteNodes':
      return [{ subject, path: 'raft', value: true, first: false }];
    case 'demoteNodes':
      return [{ subject, path: 'raft', value: false, first: false }];
    case 'removeNodes':
    case 'decommissionNodes':
      return [{ subject, path: 'listed', value: false, first: true }];
    default:
      return [];
  }
};

/** A SUCCEEDED result was true at some moment between the operation's start and end (promise 4). */
export const checkSuccess = (
  { system }: Arena,
  effects: readonly Effect[],
  { operations }: StoredState,
): string[] => {
  const faults: string[] = [];
  const effectsByField = new Map<string, Effect[]>();
  for (const effect of effects) {
    const field = `${effect.subject} ${effect.path}`;
    effectsByField.set(field, [...(effectsByField.get(field) ?? []), effect]);
  }
  const hostnamesById = new Map(system.members.map(({ hostId, host }) => [hostId, host.hostname]));
  /** Returns a host's joins and leaves. Initializing a swarm is not one of these effects. */
  const getMembershipChanges = (hostId: string): Effect[] =>
    effects
      .filter(({ through, path }) => through === hostnamesById.get(hostId) && /^(joined|left)$/.test(path))
      .map((effect) => ({ ...effect, old: effect.path === 'left', new: effect.path === 'joined' }));
  for (const operation of operations) {
    const { id, action, targets, startedAt, endedAt, observedAt, warnings, input } = operation;
    const [from, to] = [startedAt - slackMs, (endedAt ?? Number.POSITIVE_INFINITY) + slackMs];
    for (const target of targets) {
      if (target.state !== 'SUCCEEDED' || target.id === null || operation.state === 'REFUSED') continue;
      const description = `${action} ${id} says SUCCEEDED for ${target.name}`;
      for (const { subject, path, value, first } of getExpectedValues(operation, target.id)) {
        const changes = effectsByField.get(`${subject} ${path}`) ?? [];
        if (!hadValueBetween(changes, value, from, to, first))
          faults.push(`${description}, and ${path} was never ${JSON.stringify(value)} meanwhile`);
        const last = changes.findLast(
          (change) => change.new === value && change.at >= from && change.at <= to,
        );
        const isSingleChange =
          targets.length === 1 && (input.set?.length ?? 0) + (input.remove?.length ?? 0) <= 1;
        if (isSingleChange && last && operation.state === 'SUCCEEDED' && path.startsWith('labels.'))
          if (observedAt === null || observedAt < last.at - slackMs)
            faults.push(
              `${description}, seen by a read that was begun before the change (${observedAt} < ${last.at})`,
            );
      }
      const wasNotInSwarm = warnings.some(
        ({ code, target: warningTarget }) => code === 'NOT_IN_SWARM' && warningTarget === target.id,
      );
      if (
        action === 'leaveSwarm' &&
        !wasNotInSwarm &&
        !hadValueBetween(getMembershipChanges(target.id), false, from, to, true)
      )
        faults.push(`${description}, and the engine never left`);
      if (action === 'joinHosts' && !hadValueBetween(getMembershipChanges(target.id), true, from, to, true))
        faults.push(`${description}, and the engine never joined`);
    }
    if (action === 'rotateJoinToken' && operation.state === 'SUCCEEDED') {
      const path = `token.${input.role.toLowerCase()}`;
      const rotations = (effectsByField.get(`${input.cluster} ${path}`) ?? []).filter(
        ({ at }) => at >= from && at <= to,
      );
      if (rotations.length === 0) faults.push(`${action} ${id} says SUCCEEDED, and no token was rotated`);
    }
  }
  return faults;
};

// Resolves the names in a filter for audit records or operations to ids.
import { formatActor, toStoredActorName } from '../../shared/activity/describe-record.ts';
import { finalStates, isFinal } from '../../shared/operation-states.ts';
import { redactText } from '../../shared/redact.ts';
import { suggestName } from '../../shared/similar-names.ts';
import type { Database } from '../platform/database/database.ts';
import { Failure, invalidInput } from '../platform/failure.ts';
import { looksLikeId } from '../platform/ids.ts';
import type { TimeRange } from '../platform/time-range.ts';
import { externalActor } from './actor.ts';
import type { AuditBackfill } from './backfill.ts';
import { actorKind, findByName, maxMatches, type NamedObject } from './names.ts';
import { readRecords } from './read-records.ts';
import { type AuditScope, listStackRecords, listWholeClusters, narrowToCluster } from './scope.ts';

type Field = 'cluster' | 'actor' | 'target';
type Reference = string | null | undefined;
type NamedFilter = {
  cluster?: Reference;
  actor?: Reference;
  action?: Reference;
  outcome?: Reference;
  target?: Reference;
  machine?: Reference;
  overriddenChecks?: readonly string[] | null | undefined;
  includeCreatedKeys?: boolean | null | undefined;
  isRefused?: boolean | null | undefined;
  rotatedTokens?: readonly string[] | null | undefined;
  from?: TimeRange['since'];
  to?: TimeRange['until'];
};
type Resolved<Filter> = Omit<Omit<Filter, 'machine'>, 'target'> & {
  target: string | readonly string[] | undefined;
  createdKeys: readonly string[] | undefined;
};

/**
 * @throws Failure NOT_FOUND, AMBIGUOUS_REFERENCE, BAD_USER_INPUT for an unknown action or safety check, or BUSY.
 * An unknown id is no error: it matches nothing.
 */
export type ResolveAuditFilter = <Filter extends NamedFilter>(
  filter: Filter,
  scope: AuditScope,
) => Promise<Resolved<Filter>>;

/**
 * The latest host of a machine, or a node without a host. `targetIds` are all its hosts and nodes. `hasName` is false
 * if it only had the name, or is retired or gone.
 */
export type Machine = NamedObject & { targetIds: string[]; hasName: boolean };
/** Groups the nodes and hosts that have or had a name into machines. */
export type FindMachines = (objects: readonly NamedObject[], name: string) => Promise<Machine[]>;

const columns = { cluster: 'clusterId', actor: 'actorId', action: 'action' } as const;
const maxListed = 10;
const parseOutcome = (text: string): string => {
  const outcome = text.toUpperCase();
  if (isFinal(outcome)) return outcome;
  throw invalidInput(
    'filter.outcome',
    `there is no outcome ${redactText(text.slice(0, 255))}`,
    `use one of ${finalStates.join(', ')}`,
  );
};

/** The audit log does not know this actor before the first change with docker. */
const isExternalActor = (value: string): boolean =>
  [externalActor.id, externalActor.name, formatActor(externalActor)].some(
    (name) => name.toLowerCase() === value.toLowerCase(),
  );

const hostIdPattern = /^host_[\da-f]{16}$/;

/** A key or account that has not acted yet is known as the target of the record that created it. */
const actorKinds: readonly string[] = [actorKind, 'API_KEY', 'PERSON'];
/** An enrolment has the name of its host, and a session that of its user. */
const borrowedNameKinds: readonly string[] = ['ENROLMENT', 'SESSION'];

const distinctById = (objects: readonly NamedObject[]): NamedObject[] => [
  ...new Map(objects.toReversed().map((object) => [object.id, object])).values(),
];

const isPartOfMachine = ({ kind }: NamedObject): boolean => kind === 'NODE' || kind === 'HOST';

const listTargetIds = (machines: readonly Machine[]): string[] => [
  ...new Set(machines.flatMap(({ targetIds }) => targetIds)),
];

/** @param findNodes returns the ids of the current nodes with this name, which may have no record yet. */
export const createResolveAuditFilter = ({
  db,
  backfill,
  tagBackfill,
  listCreatedKeyIds,
  findNodes,
  findMachines,
  isCurrentNode,
  actionNames,
  checkNames,
}: {
  actionNames: readonly string[];
  checkNames: readonly string[];
  db: Database;
  backfill: AuditBackfill;
  tagBackfill: AuditBackfill;
  listCreatedKeyIds: (creatorId: string) => string[];
  findNodes: (name: string, clusterIds: readonly string[] | null) => string[];
  findMachines: FindMachines;
  isCurrentNode: (id: string) => boolean;
}): ResolveAuditFilter => {
  const isRecorded = async (field: keyof typeof columns | 'target', value: string): Promise<boolean> => {
    const source =
      field === 'target' ? '"AuditTarget" WHERE "targetId"' : `"AuditRecord" WHERE "${columns[field]}"`;
    return (
      !value.includes('\0') &&
      (await db.sql.all(`SELECT "seq" FROM ${source} = ? LIMIT 1`, [value])).length > 0
    );
  };

  const findLastRecord = async (field: Field, id: string, scope: AuditScope) => {
    const range = { above: null, below: null, order: 'desc', take: 1 } as const;
    return (await readRecords(db.sql, { filter: { [field]: id }, scope, ...range }))[0];
  };

  /** A grant for stacks must not reveal which ids the records of other stacks have. */
  const isKnownId = async (field: Field, id: string, scope: AuditScope): Promise<boolean> =>
    (await isRecorded(field, id)) &&
    (listStackRecords(scope).length === 0 || (await findLastRecord(field, id, scope)) !== undefined);

  /** Names are indexed by cluster, so with a grant for stacks an object counts only if a visible record has it. */
  const findNamed = async (field: Field, name: string, scope: AuditScope): Promise<NamedObject[]> => {
    const named = await findByName(db.sql, name, listWholeClusters(scope));
    const limitedIds = new Set(listStackRecords(scope).flatMap(({ clusterIds }) => clusterIds));
    for (const object of await findByName(db.sql, name, [...limitedIds]))
      if (await findLastRecord(field, object.id, scope)) named.push(object);
    return named;
  };

  /** The time distinguishes a key from its replacement, and a removed node from the one that joined later. */
  const describe = async ({ kind, id }: NamedObject, field: Field, scope: AuditScope): Promise<string> => {
    const last = await findLastRecord(field, id, scope);
    const what =
      kind === 'NODE' && !isCurrentNode(id) ? 'removed node' : kind.toLowerCase().replaceAll('_', ' ');
    return `${id} (${what})${last ? `, last recorded ${last.at.toISOString()}` : ''}`;
  };

  const findCandidates = async (field: Field, name: string, scope: AuditScope) => {
    await backfill.waitUntilComplete();
    const named = await findNamed(field, name, scope);
    if (field === 'cluster') return named.filter(({ kind }) => kind === 'CLUSTER');
    if (field === 'actor') {
      const actors = named.length > 0 ? named : await findNamed(field, toStoredActorName(name), scope);
      return actors.filter(({ kind }) => actorKinds.includes(kind));
    }
    const nodes = findNodes(name, listWholeClusters(scope)).map((id) => ({ kind: 'NODE', id }));
    const targets = [...nodes, ...named.filter(({ kind }) => kind !== actorKind)];
    const owners = targets.filter(({ kind }) => !borrowedNameKinds.includes(kind));
    return owners.length > 0 ? owners : targets;
  };

  const notFound = (what: string, value: string): Failure =>
    new Failure(
      'NOT_FOUND',
      `the audit log has no ${what} named ${redactText(value.slice(0, 255))}`,
      'check the name, or use the id',
    );

  const ambiguous = async (
    field: Field,
    value: string,
    candidates: readonly NamedObject[],
    scope: AuditScope,
    hint: string,
  ): Promise<Failure> => {
    const listed = await Promise.all(
      candidates.slice(0, maxListed).map((object) => describe(object, field, scope)),
    );
    return new Failure(
      'AMBIGUOUS_REFERENCE',
      `${redactText(value.slice(0, 255))} fits ${candidates.length} ${field}s: ${listed.join('; ')}`,
      hint,
    );
  };

  /**
   * A name also finds the machines that had it before, because leaving out their records would go unnoticed. It is
   * ambiguous only if several have it now, or if too many had it to find them all.
   */
  const resolveMachineName = async (
    name: string,
    objects: readonly NamedObject[],
    scope: AuditScope,
  ): Promise<string[]> => {
    const machines = await findMachines(objects, name);
    const current = machines.filter(({ hasName }) => hasName);
    if (current.length <= 1 && objects.length < maxMatches) return listTargetIds(machines);
    const candidates = current.length > 1 ? current : machines;
    // The caller may not see the host of a node that it sees.
    const visible = candidates.flatMap(
      ({ id, targetIds }) =>
        objects.find((object) => object.id === id) ??
        objects.find((object) => targetIds.includes(object.id)) ??
        [],
    );
    throw await ambiguous(
      'target',
      name,
      visible,
      scope,
      'filter by machine with the full id, or also by cluster',
    );
  };

  const resolveIds = async (field: Field, value: string, scope: AuditScope) => {
    if (field === 'actor' && isExternalActor(value)) return [externalActor.id];
    const isId = looksLikeId(value);
    if ((await isKnownId(field, value, scope)) || (isId && !backfill.isComplete())) return [value];
    const candidates = distinctById(await findCandidates(field, value, scope));
    if (candidates.length > 0 && candidates.every(isPartOfMachine))
      return resolveMachineName(value, candidates, scope);
    if (candidates.length === 1) return candidates.map(({ id }) => id);
    // The id of a key has no distinctive form. Until the key acts, it is recorded only as a target.
    const isActorId = async (): Promise<boolean> => field === 'actor' && isKnownId('target', value, scope);
    if (candidates.length === 0 && (isId || (await isActorId()))) return [value];
    if (candidates.length === 0) throw notFound(field, value);
    const hint = field === 'target' ? 'use the full id, or also filter by cluster' : 'use the full id';
    throw await ambiguous(field, value, candidates, scope, hint);
  };

  const resolveMachine = async (value: string, scope: AuditScope): Promise<string[]> => {
    const isHostId = hostIdPattern.test(value);
    const isId = isHostId || looksLikeId(value);
    const named = isId && !backfill.isComplete() ? [] : await findCandidates('target', value, scope);
    const objects = distinctById(named.filter(isPartOfMachine));
    if (objects.length > 0) return resolveMachineName(value, objects, scope);
    if (!isId) throw notFound('machine', value);
    return listTargetIds(await findMachines([{ kind: isHostId ? 'HOST' : 'NODE', id: value }], value));
  };

  /** Records can also have the actions of other versions, and the names of queries that were denied. */
  const checkAction = async (action: string): Promise<void> => {
    if (actionNames.includes(action) || (await isRecorded('action', action))) return;
    const part = action.toLowerCase();
    const similar =
      suggestName(action, actionNames) ?? actionNames.find((name) => name.toLowerCase().includes(part));
    throw invalidInput(
      'filter.action',
      `there is no action ${redactText(action.slice(0, 255))}`,
      similar ? `did you mean ${similar}?` : 'the enum AuditAction lists all actions',
    );
  };

  const assertKnownCheck = (check: string): void => {
    if (checkNames.includes(check)) return;
    throw invalidInput(
      'filter.overriddenChecks',
      `there is no safety check ${redactText(check.slice(0, 255))}`,
      `use one of ${checkNames.join(', ')}`,
    );
  };

  return async ({ machine, ...filter }, scope) => {
    if (machine != null && filter.target != null)
      throw invalidInput('filter.machine', 'the filter has both machine and target', 'use only one of them');
    if (filter.includeCreatedKeys && filter.actor == null)
      throw invalidInput('filter.includeCreatedKeys', 'includeCreatedKeys needs an actor', 'also set actor');
    if (filter.isRefused != null || filter.rotatedTokens != null) await tagBackfill.waitUntilComplete();
    if (filter.action != null) await checkAction(filter.action);
    filter.overriddenChecks?.forEach(assertKnownCheck);
    const outcome = filter.outcome == null ? undefined : parseOutcome(filter.outcome);
    const [cluster] = filter.cluster == null ? [] : await resolveIds('cluster', filter.cluster, scope);
    // The cluster narrows the other names, because each cluster can have a node or service of the same name.
    const narrowed = cluster === undefined ? scope : narrowToCluster(scope, cluster);
    const [actor] = filter.actor == null ? [] : await resolveIds('actor', filter.actor, scope);
    const targets = [
      ...(machine == null ? [] : await resolveMachine(machine, narrowed)),
      ...(filter.target == null ? [] : await resolveIds('target', filter.target, narrowed)),
    ];
    const createdKeys = filter.includeCreatedKeys && actor ? listCreatedKeyIds(actor) : undefined;
    const target = targets.length > 1 ? targets : targets[0];
    return { ...filter, outcome, cluster, actor, createdKeys, target };
  };
};

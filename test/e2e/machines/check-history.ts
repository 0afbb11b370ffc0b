// Checks that the history, the events and the webhooks have each change of the test's own list once, and no other.
import { withoutParentId } from '../../../shared/step-reason.ts';
import { isInGap } from './check-outages.ts';
import { checkSentences } from './check-sentences.ts';
import type { MachineLab } from './lab.ts';
import type { Actor, NodeChange } from './past.ts';
import { readGaps, readHistory } from './skep-history.ts';
import { compare } from './violation.ts';

type Json = Record<string, any>;
/** What all three sources say about a change. */
type Report = Pick<NodeChange, 'nodeId' | 'labelKey' | 'old' | 'new'> & {
  kind: string;
  actor: Actor | null;
  reason: string | null;
};

/** Returns the violations among the changes since it last found none. */
export type HistoryCheck = () => Promise<string[]>;

const toReport = ({ author, ...change }: NodeChange): Report => ({ ...change, ...author });

const formatSetting = ({ nodeId, kind, labelKey }: Omit<Report, 'actor' | 'reason'>): string =>
  [nodeId, kind, labelKey ?? []].flat().join(' ');

const formatReport = (report: Report): string => {
  const { old, new: value, actor, reason } = report;
  const name = actor?.kind === 'EXTERNAL' ? 'docker' : `${actor?.kind} ${actor?.name}`;
  return `${formatSetting(report)} from ${old} to ${value} by ${name}, reason ${reason}`;
};

/** Only the changes of one setting have an order that the test knows. The sort keeps it. */
const sortBySetting = <T extends Omit<Report, 'actor' | 'reason'>>(items: readonly T[]): T[] =>
  items.toSorted((a, b) => formatSetting(a).localeCompare(formatSetting(b)));

const compareReports = (
  source: string,
  actual: readonly Report[],
  expected: readonly NodeChange[],
): string[] => {
  const [found, wanted] = [actual, expected.map(toReport)].map((reports) =>
    ['', ...sortBySetting(reports).map(formatReport)].join('\n  '),
  );
  return found === wanted ? [] : [`${source} has:${found || ' nothing'}\ninstead of:${wanted || ' nothing'}`];
};

const toEventReports = ({ kind, node, changes, actor, operation }: Json): Report[] => {
  const base = { nodeId: node.id, labelKey: null, actor, reason: withoutParentId(operation?.reason ?? null) };
  if (kind === 'ADDED') return [{ ...base, kind: 'JOINED', old: null, new: node.role }];
  if (kind === 'REMOVED') return [{ ...base, kind, old: null, new: null }];
  return changes.flatMap(({ path, ...values }: Json) => {
    if (path.startsWith('labels.'))
      return { ...base, ...values, kind: 'LABEL', labelKey: path.slice('labels.'.length) };
    return ['role', 'availability'].includes(path) ? { ...base, ...values, kind: path.toUpperCase() } : [];
  });
};

/** A manager can list a node that joined with docker before its agent has told Skep which host it is. */
const mayLackHost = ({ kind, actor }: Json): boolean => kind === 'JOINED' && actor.kind === 'EXTERNAL';

const checkEntry = (change: NodeChange, entry: Json): string[] => {
  const { hostId, hostname, joinedWith } = change;
  const machineName = mayLackHost(entry) && entry.machineName === hostname ? hostname : change.machineName;
  const labels = Object.fromEntries(entry.labels?.map(({ key, value }: Json) => [key, value]) ?? []);
  return [
    ...compare(`"${entry.summary}"`, { ...entry, labels }, { hostId, machineName, ...joinedWith }),
    ...checkSentences(change, entry),
  ];
};

/** A message can arrive twice, with the same id. All others arrive in the order of the entries. */
const checkWebhooks = ({ feeds }: MachineLab, entries: readonly Json[]): string[] => {
  const sent = [...new Map(feeds.webhooks.map(({ id, body }) => [id, body.data.change])).values()];
  const ordered = entries.toSorted((a, b) => a.id - b.id);
  const [sentIds, ids] = [sent, ordered].map((items) => items.map(({ id }) => id).join());
  if (sentIds !== ids) return [`the webhook got the entries ${sentIds} instead of ${ids}`];
  return sent.flatMap(({ tokenRole: _, hostId, ...message }, index) =>
    compare(`entry ${message.id}, unlike its webhook,`, ordered[index], {
      ...message,
      ...(!(hostId === null && mayLackHost(message)) && { hostId }),
    }),
  );
};

/** Create it while nothing changes. It ignores the entries up to then. */
export const createHistoryCheck = async (lab: MachineLab): Promise<HistoryCheck> => {
  const { model, system, feeds } = lab;
  const earlierIds = new Set((await readHistory(system.graphql)).map(({ id }) => id));
  let checked = { changeCount: 0, eventCount: 0, entryIds: new Set<string>() };

  return async () => {
    // A gap ends after its changes are recorded, so the gaps are read first.
    const gaps = await readGaps(system.graphql);
    if (gaps.some(({ cause, endedAt }) => cause === 'SERVER_DOWN' && endedAt === null))
      return ['the gap of the server has not ended'];
    const allEntries = (await readHistory(system.graphql)).filter(({ id }) => !earlierIds.has(id));
    const entries = sortBySetting(
      allEntries.filter(({ id }) => !checked.entryIds.has(id)) as (Json & Report)[],
    );
    const events = feeds.readEvents();

    const all = model.changeList.changes.slice(checked.changeCount);
    const mayBeMissing = ({ isOptional, undoneInGapAt: at }: NodeChange): boolean =>
      isOptional || (at !== undefined && gaps.some((gap) => !gap.isRecovered && isInGap(gap, at)));
    const isListed = ({ isInternal }: NodeChange): boolean => !isInternal;
    // A step has at most one pause that may be missing, and then its end is missing too.
    const expected =
      entries.length < all.filter(isListed).length ? all.filter((change) => !mayBeMissing(change)) : all;
    const listed = sortBySetting(expected.filter(isListed));

    const differences = compareReports('nodeHistory', entries, listed);
    const violations = [
      ...differences,
      ...(differences.length === 0
        ? listed.flatMap((change, i) => checkEntry(change, entries[i] ?? {}))
        : []),
      // A node does not change when its engine leaves. One without a hostname is a join that Docker gave up.
      ...compareReports(
        'nodeChanged',
        events
          .slice(checked.eventCount)
          .filter(({ node }) => node.hostname !== '' || expected.some(({ nodeId }) => nodeId === node.id))
          .flatMap(toEventReports),
        expected.filter(({ kind }) => kind !== 'LEFT'),
      ),
      ...checkWebhooks(lab, allEntries),
    ];
    if (violations.length === 0)
      checked = {
        changeCount: checked.changeCount + all.length,
        eventCount: events.length,
        entryIds: new Set(allEntries.map(({ id }) => id)),
      };
    return violations;
  };
};

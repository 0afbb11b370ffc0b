// The rows and columns of the tables of stacks.

import { Link } from 'wouter';
import { shortenCommitId } from '../../../shared/git-wording.ts';
import type { DeploymentPartsFragment } from '../../generated/documents.ts';
import { ObservedState } from '../frame/staleness.tsx';
import { CpuCores, MemoryUsage, TaskCounts } from '../services/columns.tsx';
import { usePermission } from '../session/viewer.tsx';
import { LinkButton } from '../ui/button.tsx';
import { compareNames } from '../ui/columns.ts';
import { State, type StateName, urgencyRanks } from '../ui/state.tsx';
import type { Column } from '../ui/table.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { DeploymentLine } from './deployment-line.tsx';
import { type GitSource, getSyncState } from './git/sources.ts';
import { getEditorPath, getServiceState, isResting, type ListedService } from './state.ts';

export type StackRow = {
  id: string;
  clusterId: string;
  href: string;
  source: GitSource | undefined;
  services: readonly ListedService[];
  /** The state of the most urgent service. */
  state: readonly [StateName, string];
  /** Empty for a followed stack without services. */
  changedAt: string;
  /** Null if Skep did not deploy what runs now. */
  deployment?: DeploymentPartsFragment | null;
  /** It is `deployment`, or the version before that automatic rollback. */
  failedDeployment?: DeploymentPartsFragment | null;
  /** When Swarm rolled back a failed update of one of its services. */
  rolledBackAt?: string | undefined;
  /** Null if unknown. */
  cpuPercent: number | null;
  memoryBytes: number | null;
};

const sum = (values: readonly (number | null | undefined)[]): number | null =>
  values.every((value) => value == null)
    ? null
    : values.reduce<number>((total, value) => total + (value ?? 0), 0);

/**
 * The services are sorted worst first. Those between runs are skipped, because they indicate nothing about the
 * other services.
 */
const getStackState = (services: readonly ListedService[]): readonly [StateName, string] => {
  const worst = services.find((service) => !isResting(service)) ?? services[0];
  return worst ? getServiceState(worst) : ['off', 'No services'];
};

const toStackRow = (
  clusterId: string,
  name: string,
  services: readonly ListedService[],
  source: GitSource | undefined,
): StackRow => ({
  id: name,
  clusterId,
  href: `/stacks/${clusterId}/${encodeURIComponent(name)}`,
  source,
  services,
  state: getStackState(services),
  changedAt: services.reduce((last, { updatedAt }) => (updatedAt > last ? updatedAt : last), ''),
  cpuPercent: sum(services.map(({ usage }) => usage?.cpuPercent)),
  memoryBytes: sum(services.map(({ usage }) => usage?.memoryUsedBytes)),
});

export const getDeploymentTime = ({ deployment, changedAt }: StackRow): number =>
  Date.parse(deployment?.createdAt ?? changedAt) || 0;

export const getUrgencyRank = ({ state: [is], source }: StackRow): number =>
  Math.min(
    urgencyRanks[is],
    source && (source.issue || source.syncWarnings.length > 0)
      ? urgencyRanks[getSyncState(source)[0]]
      : Infinity,
  );

/** Sorts the stacks by urgency, then by name. */
export const groupIntoStacks = (
  clusterId: string,
  services: readonly ListedService[],
  sources: readonly GitSource[],
): StackRow[] => {
  const sourcesByStack = new Map(sources.map((source) => [source.stack, source]));
  const stacks = new Map<string, ListedService[]>(sources.map(({ stack }) => [stack, []]));
  for (const service of services) {
    if (service.stack === null) continue;
    const stackServices = stacks.get(service.stack);
    if (stackServices) stackServices.push(service);
    else stacks.set(service.stack, [service]);
  }
  return [...stacks]
    .map(([name, stackServices]) => toStackRow(clusterId, name, stackServices, sourcesByStack.get(name)))
    .sort((a, b) => getUrgencyRank(a) - getUrgencyRank(b) || compareNames(a.id, b.id));
};

const EditLink = ({ cluster, stack }: { cluster: string; stack: string }) => (
  <LinkButton
    href={getEditorPath(cluster, stack)}
    label={`Edit ${stack}`}
    disabledReason={usePermission()('service:write', { cluster, stack })}
  >
    Edit
  </LinkButton>
);

export const stackColumns: readonly Column<StackRow>[] = [
  {
    title: 'Name',
    cell: ({ id, href }) => (
      <Link href={href} title={id}>
        {id}
      </Link>
    ),
    sortValue: ({ id }) => id,
  },
  {
    title: 'Tasks',
    cell: ({ services, state: [is] }) => <TaskCounts services={services} state={is} />,
    sortValue: ({ services }) => services.reduce((total, { desiredTasks }) => total + (desiredTasks ?? 0), 0),
    isNumber: true,
  },
  {
    title: 'State',
    cell: ({ state: [is, text] }) => <ObservedState is={is}>{text}</ObservedState>,
    sortValue: getUrgencyRank,
  },
  {
    title: 'Services',
    cell: ({ services }) => services.length,
    sortValue: ({ services }) => services.length,
    isNumber: true,
    breakpoint: 'ww',
  },
  {
    title: 'CPU',
    cell: ({ cpuPercent }) => <CpuCores percent={cpuPercent} />,
    sortValue: ({ cpuPercent }) => cpuPercent ?? -1,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Memory',
    cell: ({ memoryBytes }) => <MemoryUsage used={memoryBytes} />,
    sortValue: ({ memoryBytes }) => memoryBytes ?? -1,
    isNumber: true,
    breakpoint: 'm',
  },
  {
    title: 'Last deployment',
    cell: ({ deployment, failedDeployment, rolledBackAt, changedAt }) =>
      rolledBackAt && !failedDeployment ? (
        <span className="quiet long">
          <TimeSpan at={rolledBackAt} /> ago, <span className="bad">failed</span>; Swarm rolled it back
        </span>
      ) : deployment ? (
        <DeploymentLine
          version={failedDeployment ?? deployment}
          latest={failedDeployment ? deployment : undefined}
        />
      ) : (
        changedAt && (
          <span className="quiet nowrap">
            changed <TimeSpan at={changedAt} /> ago
          </span>
        )
      ),
    sortValue: (row) => -getDeploymentTime(row),
    breakpoint: 'm',
  },
  {
    title: '',
    isNumber: true,
    cell: ({ id, clusterId }) => <EditLink cluster={clusterId} stack={id} />,
    breakpoint: 'm',
  },
];

const SyncCell = ({ source }: { source: GitSource }) => {
  const [is, text] = getSyncState(source);
  return <State is={is}>{text}</State>;
};

export const stackColumnsWithGit = stackColumns.toSpliced(
  3,
  0,
  {
    title: 'Sync',
    cell: ({ source }) => source && <SyncCell source={source} />,
    sortValue: ({ source }) => (source ? getSyncState(source)[1] : ''),
  },
  {
    title: 'Running commit',
    cell: ({ source }) =>
      source?.runningCommit && (
        <code title={source.runningCommit.subject}>{shortenCommitId(source.runningCommit.id)}</code>
      ),
    breakpoint: 'ww',
  },
);

// Detects pinned services without a backup, and declared backups that no longer run.
import { formatNames } from '../../../../shared/format-names.ts';
import { kindLabel } from '../../../../shared/kind-settings.ts';
import { listTemporaryChanges } from '../../../../shared/temporary-changes.ts';
import { mutationStep, nextStep, stepView, viewStep } from '../../../platform/next-step.ts';
import { skep } from '../../../platform/steps/skep.ts';
import type { Cluster } from '../../../swarm/clusters/cluster.ts';
import { getStackName } from '../../../swarm/clusters/object-rules/stack-scope.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import { isHome } from '../../../swarm/services/data/locate-data.ts';
import type { PinStore } from '../../../swarm/services/data/pins/store.ts';
import type { UsedDataDeps } from '../../../swarm/services/data/protection/used-data.ts';
import { locateCachedData } from '../../../swarm/services/data/service-data.ts';
import {
  getServiceKind,
  needsReplicasToRun,
  restartsAfterSuccess,
} from '../../../swarm/services/kinds/service-kind.ts';
import type { CachedService } from '../../../swarm/services/state.ts';
import type { Service } from '../../../swarm/services/swarm-service.ts';
import type { Task } from '../../../swarm/tasks/tasks.ts';
import { type DetectedProblem, type Explanation, getProblemId } from './problem.ts';
import { askOperatorStep } from './stack-view.ts';

type Deps = UsedDataDeps & { clusters: Pick<Clusters, 'list'>; pins: PinStore };

/** `backup` is undefined if no service has that name. */
type Declaration = { service: CachedService; name: string; backup: CachedService | undefined };

const backupLabel = 'skep.backup';
const recipe = 'docs/apps/database-backup.md';
/** A user may stop and start a backup, or remove and deploy its stack. */
const graceMs = 60_000;

/**
 * Returns the names of the services in the label, none for a backup outside the swarm, or null if the label declares no
 * backup. Any text may follow `external`, such as the name of the tool.
 */
export const parseBackupLabel = ({ labels }: Pick<Service, 'labels'>): string[] | null => {
  const value = labels.find(({ key }) => key.toLowerCase() === backupLabel)?.value.trim() ?? '';
  if (/^(?:external|true|yes)(?![\w.-])/i.test(value)) return [];
  const names = value.split(/[\s,;]+/).filter(Boolean);
  return names.length === 0 || /^(?:none|false|no)$/i.test(value) ? null : names;
};

/** A service that a scheduler starts rests at 0 replicas, and a move stops a service only for a while. */
export const isBackupStopped = (read: { service: Service; tasks: readonly Task[] }): boolean => {
  const { service } = read;
  if (service.mode !== 'REPLICATED' || service.replicas !== 0) return false;
  if (listTemporaryChanges(service.labels).some(({ kind }) => kind === 'STOP')) return false;
  const { kind } = getServiceKind(read);
  return kind === 'server' || (kind === 'periodic' && needsReplicasToRun(service));
};

/** Swarm ignores the case of a name. A stack file names a service of its own stack without the prefix. */
const listDeclarations = (services: readonly CachedService[]): Declaration[] => {
  const byName = new Map(services.map((service) => [service.name.toLowerCase(), service]));
  const find = (name: string) => byName.get(name.toLowerCase());
  return services.flatMap((service) =>
    (parseBackupLabel(service) ?? []).map((name) => {
      const stack = getStackName(service);
      return { service, name, backup: (stack !== null && find(`${stack}_${name}`)) || find(name) };
    }),
  );
};

const detectMissingBackups = (
  deps: Deps,
  cluster: Cluster,
  declarations: readonly Declaration[],
): DetectedProblem[] => {
  const backups = new Set(declarations.map(({ backup }) => backup));
  const services = deps.state
    .services(cluster.id)
    .filter((service) => deps.pins.find(cluster.id, service.name) && !backups.has(service))
    .filter((service) => parseBackupLabel(service) === null)
    .filter((service) =>
      locateCachedData(deps, cluster, service).some((place) => isHome(place) && place.content === 'DATA'),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const [first, second] = services;
  if (!first) return [];
  const names = services.map(({ name }) => name);
  return [
    {
      kind: 'NO_DATA_BACKUP',
      severity: 'NOTE',
      clusterId: cluster.id,
      subject: { kind: 'CLUSTER', id: cluster.id, name: cluster.name },
      what: `Skep knows of no backup of ${second ? `${names.length} pinned services` : first.name}`,
      since: null,
      graceMs: 0,
      cause: `a pin keeps ${formatNames(names, 20)} with ${second ? 'their' : 'its'} data, but that data is lost if a disk fails`,
      next: nextStep(
        `Set up a backup (${recipe}), and name its service in a label`,
        skep.labelService(first.name, backupLabel, 'BACKUP_SERVICE'),
        stepView('SERVICE_EDITOR', first.name),
      ),
      alternative: mutationStep(
        `If something outside the swarm backs up ${first.name}, say so`,
        skep.labelService(first.name, backupLabel, 'external', first.id),
        cluster.id,
      ),
    },
  ];
};

const explainRemovedBackup = ({ service, name }: Declaration): Explanation => ({
  cause: `its label ${backupLabel} names ${name}, but the cluster has no such service`,
  next: nextStep(`Deploy ${name} again (${recipe})`),
  alternative: viewStep(
    'If something else backs it up, name that service, or write external',
    skep.labelService(service.name, backupLabel, 'BACKUP_SERVICE'),
  ),
});

const explainStoppedBackup = (backup: CachedService): Explanation => ({
  cause: `${backup.name} has 0 replicas, so it makes no backups`,
  next: mutationStep(`Start ${backup.name}`, skep.scaleService(backup.name, 1), backup.clusterId),
  ...(!needsReplicasToRun(backup) && {
    alternative: mutationStep(
      `If a scheduler starts ${backup.name}, say so`,
      skep.labelService(
        backup.name,
        kindLabel,
        restartsAfterSuccess(backup) ? 'periodic' : 'once',
        backup.id,
      ),
      backup.clusterId,
    ),
  }),
});

const describeStoppedBackup = (declaration: Declaration): DetectedProblem => {
  const { service, backup } = declaration;
  const isInOtherStack = backup && getStackName(backup) !== getStackName(service);
  return {
    kind: 'DATA_BACKUP_STOPPED',
    severity: 'WARNING',
    clusterId: service.clusterId,
    subject: { kind: 'SERVICE', id: service.id, name: service.name },
    what: `the backup of ${service.name} does not run`,
    summary: 'its backup does not run',
    since: null,
    graceMs,
    ...(backup ? explainStoppedBackup(backup) : explainRemovedBackup(declaration)),
    ...(isInOtherStack && {
      stackExplanation: {
        cause: `the service in its label ${backupLabel} does not run`,
        next: askOperatorStep,
      },
    }),
  };
};

/** The data of a stopped service does not change, so its last backup stays current. */
const lacksRunningBackup = ({ state }: Deps, { service, backup }: Declaration): boolean =>
  service.replicas !== 0 &&
  (!backup || isBackupStopped({ service: backup, tasks: state.tasks(backup.clusterId, backup.id) }));

/** A backup that fails has a problem of its own. That problem names what it backs up, instead of a second alarm. */
const refineFinding = (
  finding: DetectedProblem,
  declarations: readonly Declaration[],
  stopped: readonly Declaration[],
): DetectedProblem => {
  if (finding.topic !== 'service') return finding;
  const isOfSubject = ({ service, backup }: Declaration): boolean =>
    backup?.id === finding.subject.id && backup !== service;
  if (finding.kind === 'SCHEDULE_STOPPED') {
    const covering = stopped.find(isOfSubject);
    return covering ? { ...finding, coveredBy: getProblemId(describeStoppedBackup(covering)) } : finding;
  }
  const names = [...new Set(declarations.filter(isOfSubject).map(({ service }) => service.name))].sort();
  return names.length === 0
    ? finding
    : { ...finding, cause: `${finding.cause}. It makes the backups of ${formatNames(names, 3)}` };
};

export const addDataBackupFindings = (
  deps: Deps,
  findings: readonly DetectedProblem[],
): DetectedProblem[] => {
  const readable = deps.clusters
    .list()
    .filter(
      ({ id, dissolvedAt, readError }) => !dissolvedAt && !readError && deps.state.readAt(id).tasks !== null,
    );
  const declarations = readable.flatMap(({ id }) => listDeclarations(deps.state.services(id)));
  const stopped = declarations.filter((declaration) => lacksRunningBackup(deps, declaration));
  // A service has one problem, however many of its backups are stopped.
  const byService = new Map(stopped.map((declaration) => [declaration.service, declaration]));
  return [
    ...findings.map((finding) => refineFinding(finding, declarations, stopped)),
    ...[...byService.values()].map(describeStoppedBackup),
    ...readable.flatMap((cluster) => detectMissingBackups(deps, cluster, declarations)),
  ];
};

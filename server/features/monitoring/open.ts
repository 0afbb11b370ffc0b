// Finds problems in the state of all other groups, and reports them by webhooks and notifications. Metrics and
// tracing are created earlier, in wiring/telemetry.ts.

import type { Operations } from '../../operations/operations.ts';
import { readKeyRotatedAt } from '../admin/key-rotation/rotated-at.ts';
import type { RepositoryService } from '../deploy/git/repository/repositories.ts';
import type { FeatureDeps, Stop } from '../deps.ts';
import { diagnoseDisk } from '../inspect/usage/diagnose-disk.ts';
import type { Declarations } from '../machines/fleet/declarations.ts';
import { watchNodeFaults } from './node-faults/watch.ts';
import { createSendToChannel } from './notifications/send.ts';
import type { NotificationSettings } from './notifications/watch.ts';
import { startNotifier } from './notifications/watch.ts';
import { followTasks } from './overlaps/follow-tasks.ts';
import { createOverlapReceiver } from './overlaps/receive.ts';
import { openOverlapStore } from './overlaps/store.ts';
import type { GetServerCertificate } from './problems/detect-certificates.ts';
import { createStandbyDetector } from './problems/detect-standby.ts';
import { createSilences } from './problems/silences.ts';
import { createProblems } from './problems/watch.ts';
import type { WebhookSettings } from './webhooks/open.ts';
import { openWebhooks } from './webhooks/open.ts';

export type MonitoringDeps = FeatureDeps & {
  config: WebhookSettings &
    NotificationSettings & { expectStandby: 'auto' | 'no'; agentUrls: readonly string[] };
  getServerCertificate: GetServerCertificate;
};

/** The services of other groups in which problems are found. */
type ProblemSources = Pick<
  Parameters<typeof createProblems>[0],
  'ephemeralHosts' | 'usage' | 'backups' | 'rebuilds' | 'moves' | 'automaticPins' | 'gitSources'
> & { declarations: Declarations; repositories: RepositoryService };

export const openMonitoring = async (deps: MonitoringDeps, sources: ProblemSources) => {
  const { config, db, hosts, clusters, outages, clock, log } = deps;
  const { declarations, repositories } = sources;
  const {
    watch: watchAlarms,
    stop: stopAlarms,
    ...webhooks
  } = await openWebhooks({ ...deps, settings: config, createSendToChannel });
  // The grace period covers a reboot of the other machine.
  const standbyGraceMs = config.webhookGraceSeconds * 4_000;
  const standby = await createStandbyDetector({ db, settings: config, graceMs: standbyGraceMs, clock, log });
  const silences = await createSilences({ db, clock, hosts });
  const overlaps = await openOverlapStore(deps);
  const problems = await createProblems({
    ...deps,
    ...sources,
    keyRotatedAt: await readKeyRotatedAt(db),
    standby,
    webhooks: webhooks.webhooks,
    silences,
    overlaps,
    diagnoseDisk: (host, space) => diagnoseDisk(deps, host, space),
    connectionGraceMs: config.webhookGraceSeconds * 1_000,
    agentUrls: config.agentUrls,
  });
  return {
    services: {
      problems,
      silences,
      overlaps,
      receiveOverlaps: createOverlapReceiver({ ...deps, overlaps }),
      ...webhooks,
      /** Reports whether the latest change could be written to the audit log. */
      onAuditWrite: (succeeded: boolean): void => {
        problems.onAuditWrite(succeeded);
        webhooks.onAuditWrite(succeeded);
      },
    },
    start: async (operations: Operations): Promise<Stop> => {
      problems.onChange(() => {
        followTasks({ ...deps, overlaps }).catch((err) => log.warn({ err }, 'the overlaps were not updated'));
      });
      problems.start(operations.listOpen);
      const stopNodeFaults = watchNodeFaults({ ...deps, usage: sources.usage });
      await watchAlarms({ hosts, clusters, declarations, problems, outages });
      const notifier = await startNotifier({
        ...deps,
        ...webhooks,
        problems,
        repositories,
        settings: config,
      });
      return () =>
        Promise.all([problems.stop(), standby.stop(), notifier.stop(), stopAlarms(), stopNodeFaults()]);
    },
  };
};

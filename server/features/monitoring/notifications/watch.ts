// Turns problems into notifications. An incident is stored in the same transaction as its messages, so that a
// server that is killed at any moment neither loses a message nor adds it twice.

import type { Incident as Row } from '../../../../prisma/generated/client.ts';
import { nameClusterInText } from '../../../../shared/name-cluster.ts';
import { isRetiredAndOffline } from '../../../hosts/host.ts';
import type { Hosts } from '../../../hosts/registry.ts';
import { uuidv7 } from '../../../platform/ids.ts';
import { createLoop } from '../../../platform/loop.ts';
import { nameCluster } from '../../../platform/next-step.ts';
import type { Platform } from '../../../platform/platform.ts';
import { mapInSlices } from '../../../platform/time-slices.ts';
import { findNameForCommands } from '../../../swarm/clusters/reference.ts';
import type { Clusters } from '../../../swarm/clusters/registry.ts';
import type { Outages } from '../../../swarm/outages/open.ts';
import { getElapsedMs, getLatest } from '../../../swarm/outages/period.ts';
import type { SwarmState } from '../../../swarm/services/state.ts';
import type { Repositories } from '../../deploy/git/repository/repository.ts';
import type { Problem, ProblemKind } from '../problems/problem.ts';
import type { Problems } from '../problems/watch.ts';
import type { WebhookSender } from '../webhooks/deliver.ts';
import type { Deliveries } from '../webhooks/deliveries.ts';
import type { Webhooks } from '../webhooks/registry.ts';
import { type Channel, isChannel } from '../webhooks/webhook.ts';
import { omitHiddenCause } from './channel-view.ts';
import { formatNotification } from './formats.ts';
import {
  type DueMessage,
  type Exposure,
  hasLasted,
  type Incident,
  listEndMessages,
  listStartMessages,
  startExposure,
  updateExposure,
} from './incidents.ts';

/** The settings from `server/config/config.ts`. */
export type NotificationSettings = { notifyDelaySeconds: number; notifyResolveSeconds: number };

const intervalMs = 1_000;
const maxIdleMs = 60_000;
/** Limits the changed incidents per pass, because each may add a row for a hundred channels. */
const maxBatchSize = 50;
/** After the server's start, agents get this long to reconnect before their absence counts. */
const reconnectMs = 30_000;
const connectionKinds: ReadonlySet<ProblemKind> = new Set(['AGENT_SILENT', 'CLUSTER_UNREACHABLE']);

const fromRow = ({ id, problemJson, sentJson, clearedAt }: Row): Incident => {
  const problem: Problem = JSON.parse(problemJson);
  return {
    id,
    problem: { ...problem, since: new Date(problem.since) },
    sent: JSON.parse(sentJson),
    clearedAt,
  };
};

/** A problem whose cause a team cannot see counts only for the channels that are limited to stacks. */
type Exposures = { cluster: Exposure; team: Exposure };

/** `incident` is null if it has ended. */
type Change = {
  problemId: string;
  incident: Incident | null;
  messages: { channel: Channel; type: string; clusterId: string | null; body: string }[];
};

export const startNotifier = async ({
  db,
  clock,
  log,
  problems,
  outages,
  clusters,
  hosts,
  state,
  repositories,
  webhooks,
  deliveries,
  deliver,
  settings,
  consoleUrl,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  problems: Problems;
  outages: Pick<Outages, 'findOngoing'>;
  clusters: Clusters;
  hosts: Hosts;
  state: SwarmState;
  repositories: Repositories;
  webhooks: Webhooks;
  deliveries: Deliveries;
  deliver: WebhookSender;
  settings: NotificationSettings;
  consoleUrl: () => string;
}) => {
  const [delayMs, resolveMs] = [settings.notifyDelaySeconds * 1_000, settings.notifyResolveSeconds * 1_000];
  const incidents = new Map((await db.read.incident.findMany()).map((row) => [row.problemId, fromRow(row)]));
  const exposures = new Map<string, Exposures>();
  /** When this process first missed the problem of an incident. The time that the server was down does not count. */
  const missingSinceMs = new Map<string, number>();
  const startedAt = clock.now();
  const reconnectedAtMs = clock.monotonicMs() + clock.workTimeoutMs(reconnectMs);
  /** A busy server refreshes the problems rarely. Time counts only up to then, so that an old list proves nothing. */
  let refreshedAtMs = clock.monotonicMs();
  const loop = createLoop({
    intervalMs,
    minIntervalMs: intervalMs,
    onError: (err) => log.error({ err }, 'notifications could not be stored'),
    clock,
  });

  const isSubjectRemoved = ({ kind, subject, clusterId }: Problem): boolean => {
    if (subject.kind === 'SERVER' || kind === 'HOST_REJECTED') return false;
    if (subject.kind === 'HOST') {
      const host = hosts.find(subject.id);
      return !host || host.status === 'REVOKED' || isRetiredAndOffline(host);
    }
    const cluster = clusters.find(clusterId ?? '');
    if (!cluster || cluster.dissolvedAt) return true;
    if (subject.kind === 'REPOSITORY') return !repositories.get(subject.id);
    if (subject.kind === 'NODE') return !cluster.nodes.has(subject.id);
    return subject.kind === 'SERVICE' && !state.service(cluster.id, subject.id);
  };

  /** A full disk is no longer listed when its host goes offline, which is not its end. */
  const isUnobservable = ({ subject }: Problem): boolean => {
    const host = subject.kind === 'HOST' ? hosts.find(subject.id) : null;
    if (!host || host.status === 'REVOKED' || host.retiredAt) return false;
    return host.status !== 'CONNECTED' || !host.report?.swarm;
  };

  /** A node's outage begins up to 45 seconds before its problem is listed. The time that the server was down does not count. */
  const createExposure = ({ kind, subject }: Problem, nowMs: number): Exposure => {
    const outage = kind === 'NODE_DOWN' ? outages.findOngoing(subject.id) : null;
    const totalMs = outage ? getElapsedMs(getLatest(outage.startedAt, startedAt), clock.now()) : 0;
    return startExposure(Math.max(0, totalMs), nowMs);
  };

  const format = ({ id, clearedAt }: Incident, due: readonly DueMessage[]): Change['messages'] =>
    due.map(({ channel, ...message }) => {
      const { clusterId, cause, next, alternative } = message.problem;
      const name = findNameForCommands(clusters.list(), clusterId);
      const isEnd = message.type === 'problem.resolved';
      const notification = {
        ...message,
        problem: {
          ...message.problem,
          cause: nameClusterInText(cause, name),
          next: nameCluster(next, name),
          ...(alternative && { alternative: nameCluster(alternative, name) }),
        },
        incidentId: id,
        cluster:
          clusterId === null ? null : { id: clusterId, name: clusters.find(clusterId)?.name ?? clusterId },
        endedAt: isEnd ? clearedAt : null,
        isSubjectRemoved: isEnd && isSubjectRemoved(message.problem),
      };
      const body = formatNotification(channel.channel.type, notification, clock.now(), consoleUrl());
      return { channel, type: message.type, clusterId, body };
    });

  const planListed = (problem: Problem, channels: readonly Channel[]): Change | null => {
    const exposure = exposures.get(problem.id);
    const before = incidents.get(problem.id);
    // A disabled channel has lost its pending messages, so it starts anew when it is enabled.
    const previous = Object.entries(before?.sent ?? {});
    const sent = Object.fromEntries(previous.filter(([id]) => webhooks.find(id)?.disabled === null));
    const isDue = ({ channel: { stacks } }: Channel): boolean =>
      exposure !== undefined &&
      problem.silencedUntil === undefined &&
      hasLasted(stacks === null ? exposure.cluster : exposure.team, problem, delayMs);
    const due = listStartMessages(problem, problems.listSymptoms(problem.id), sent, channels.filter(isDue));
    if (due.length === 0 && !before?.clearedAt && Object.keys(sent).length === previous.length) return null;
    for (const { channel, problem: view } of due)
      sent[channel.id] = { kind: view.kind, severity: view.severity, what: view.what };
    const since = before?.problem.since ?? problem.since;
    const incident = { id: before?.id ?? uuidv7(), problem: { ...problem, since }, sent, clearedAt: null };
    return { problemId: problem.id, incident, messages: format(incident, due) };
  };

  const planMissing = (incident: Incident, channels: readonly Channel[], nowMs: number): Change | null => {
    const problemId = incident.problem.id;
    if (isUnobservable(incident.problem)) {
      missingSinceMs.delete(problemId);
      return incident.clearedAt && { problemId, incident: { ...incident, clearedAt: null }, messages: [] };
    }
    const sinceMs = missingSinceMs.get(problemId) ?? nowMs;
    missingSinceMs.set(problemId, sinceMs);
    if (!incident.clearedAt)
      return { problemId, incident: { ...incident, clearedAt: clock.now() }, messages: [] };
    if (nowMs - sinceMs < resolveMs) return null;
    return { problemId, incident: null, messages: format(incident, listEndMessages(incident, channels)) };
  };

  const planChanges = async (): Promise<Change[]> => {
    const nowMs = refreshedAtMs;
    const channels = webhooks
      .list()
      .filter(isChannel)
      .filter(({ disabled }) => disabled === null);
    const listed = problems.listAll().filter(({ severity }) => severity !== 'NOTE');
    const listedById = new Map(listed.map((problem) => [problem.id, problem]));
    for (const problem of listed) {
      const { id, kind } = problem;
      const isTransient = problems.isTransient(id) || (nowMs < reconnectedAtMs && connectionKinds.has(kind));
      // A database that blocks writes also stalls the refreshes.
      const seenAtMs = kind === 'AUDIT_UNAVAILABLE' ? clock.monotonicMs() : nowMs;
      const update = (before: Exposure | undefined, view: Problem): Exposure =>
        updateExposure(before ?? createExposure(problem, seenAtMs), view, isTransient, seenAtMs);
      const { cluster, team } = exposures.get(id) ?? {};
      exposures.set(id, {
        cluster: update(cluster, problem),
        team: update(team, omitHiddenCause(problem, listedById.get(problem.causedBy ?? ''))),
      });
      missingSinceMs.delete(id);
    }
    for (const [id, { cluster, team }] of exposures) {
      if (listedById.has(id)) continue;
      for (const exposure of [cluster, team]) {
        exposure.isCounting = false;
        // The time to recover is not carried over to the service's next problem.
        if (exposure.totalMs < 0) Object.assign(exposure, startExposure(0, exposure.lastSeenMs));
      }
      if (nowMs - cluster.lastSeenMs >= resolveMs) exposures.delete(id);
    }
    const missing = [...incidents.values()].filter(({ problem }) => !listedById.has(problem.id));
    const changes: Change[] = [];
    const addPlanned = (plan: () => Change | null): void => {
      const change = changes.length < maxBatchSize ? plan() : null;
      if (change) changes.push(change);
    };
    await mapInSlices(missing, (incident) => addPlanned(() => planMissing(incident, channels, nowMs)));
    await mapInSlices(listed, (problem) => addPlanned(() => planListed(problem, channels)));
    return changes;
  };

  const remember = ({ problemId, incident }: Change): void => {
    if (incident) return void incidents.set(problemId, incident);
    incidents.delete(problemId);
    missingSinceMs.delete(problemId);
  };

  const write = (changes: readonly Change[]): Promise<void> =>
    db.write(async (tx) => {
      for (const { problemId, incident, messages } of changes) {
        await tx.incident.deleteMany({ where: { problemId } });
        if (incident) {
          const { id, problem, sent, clearedAt } = incident;
          const [problemJson, sentJson] = [JSON.stringify(problem), JSON.stringify(sent)];
          await tx.incident.create({ data: { problemId, id, problemJson, sentJson, clearedAt } });
        }
        for (const { channel, ...message } of messages)
          if (webhooks.find(channel.id)?.disabled === null) await deliveries.addFor(tx, channel.id, message);
      }
    });

  const runPass = async (): Promise<void> => {
    const changes = await planChanges();
    if (changes.length === 0) return;
    try {
      await write(changes);
    } catch (error) {
      // The message that the database cannot be written must not wait until it can.
      for (const change of changes.filter(({ incident }) => incident?.problem.kind === 'AUDIT_UNAVAILABLE')) {
        const results = await Promise.all(
          change.messages.map(({ channel, body }) => deliver.sendNow(channel, body)),
        );
        if (results.includes(true)) remember(change);
      }
      throw error;
    }
    changes.forEach(remember);
    deliver.wake();
  };

  problems.onChange(() => {
    refreshedAtMs = clock.monotonicMs();
    loop.wake();
  });
  webhooks.onChange(loop.wake);
  loop.start(async () => {
    await runPass();
    return exposures.size + incidents.size === 0 ? maxIdleMs : intervalMs;
  });

  return { stop: loop.stop };
};

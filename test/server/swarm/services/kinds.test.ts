// The kind of a service, and when its rollout is complete. The histories have the shapes of Engine 26.1.
import { expect, it } from 'vitest';
import { getServiceKind } from '../../../../server/swarm/services/kinds/service-kind.ts';
import {
  getRolloutStatus,
  isPausedByFailure,
} from '../../../../server/swarm/services/rollout/rollout-status.ts';
import { observeService, type ServiceOptions } from '../../../support/task-history.ts';

const never = { condition: 'none' };
const onFailure = { condition: 'on-failure' };
const hourly = { delaySeconds: 3600 };
const container = { Healthcheck: { Test: ['CMD', 'check'] } };
const replaced = (successors: string): string => `running 0 2 > ${successors}, shutdown 0 51`;

it.each<[string, string, ServiceOptions, string]>([
  ['a default service', 'server', {}, ''],
  ['a program that goes into the background', 'server', { delaySeconds: 10 }, 'ready 1 1, complete 0 1'],
  ['a cleanup', 'periodic', hourly, 'ready 4 4, complete 0 4'],
  ['a cleanup after an engine restart', 'periodic', hourly, 'ready 4 4, complete 0 90000'],
  ['a cleanup in its first run', 'likely periodic', hourly, 'running 0 2'],
  ['a worker with a backoff', 'likely server', { delaySeconds: 60 }, 'running 90000 90060, complete 0 90000'],
  ['a service with a port', 'server', { ...onFailure, hasPort: true }, 'complete 0 4'],
  ['a service with a health check', 'server', { ...onFailure, container }, 'complete 0 100'],
  [
    'a migration with the health check of its application',
    'likely once',
    { ...never, container },
    'complete 0 4',
  ],
  ['a restart condition alone', 'likely server', never, 'running 0 2'],
  ['a worker that an update replaced', 'server', onFailure, 'running 900 902, shutdown 0 901'],
  ['a worker whose new release exits', 'likely server', onFailure, 'complete 900 902, shutdown 0 901'],
  ['a young worker whose new release exits', 'likely server', onFailure, replaced('complete 50 53')],
  ['that worker after its rollback', 'likely server', onFailure, replaced('running 60 62, complete 50 53')],
  [
    'that worker after a retry',
    'likely server',
    onFailure,
    replaced('complete 70 73, shutdown 60 71, complete 50 53'),
  ],
  [
    'a worker whose new release exits before it stops',
    'likely server',
    onFailure,
    'complete 900 902, running 0 2 shutdown',
  ],
  ['a migration that was interrupted and repeated', 'likely once', never, replaced('complete 50 130')],
  ['a migration that first did not start', 'once', never, 'complete 50 53, shutdown 0 51'],
  [
    'a known migration that hung',
    'once',
    never,
    'running 10 12, complete 0 4 > complete 90 93, shutdown 10 91, complete 0 4',
  ],
  ['a migration in its second run', 'once', never, 'running 900 902, complete 0 4'],
  ['a migration after an engine restart', 'once', onFailure, 'complete 0 4 > complete 0 900000'],
  ['a migration that is first read after an engine restart', 'likely once', onFailure, 'complete 0 900000'],
  ['an import of 20 minutes', 'likely once', onFailure, 'running 0 2 > complete 0 1200'],
  [
    'a worker that ended before a reboot',
    'likely server',
    onFailure,
    'running 0 2 > complete 0 540 > complete 0 600',
  ],
  ['a worker that ended after a day', 'likely server', never, 'running 0 2 > complete 0 90000'],
  ['a task for an unknown scheduler', 'likely once', { ...never, replicas: 0 }, ''],
  [
    'a task of swarm-cronjob',
    'once',
    { ...never, labels: { 'swarm.cronjob.enable': 'true' } },
    'running 0 2',
  ],
  ['a label in another case', 'periodic', { hasPort: true, labels: { 'Skep.Kind': ' Periodic' } }, ''],
  ['a job with a label', 'once', { mode: 'ReplicatedJob', labels: { 'skep.kind': 'server' } }, ''],
])('classifies %s as %s', (_, expected, options, reads) => {
  const { kind, isCertain } = getServiceKind(observeService(options, reads));
  expect(isCertain ? kind : `likely ${kind}`).toBe(expected);
});

it('names a label with an unknown value', () => {
  expect(getServiceKind(observeService({ labels: { 'skep.kind': 'cron' } }, ''))).toMatchObject({
    kind: 'server',
    isCertain: false,
    reason: expect.stringContaining('skep.kind is ignored'),
  });
});

const paused: ServiceOptions = { ...hourly, update: ['paused', 10] };

it.each<[string, boolean, ServiceOptions, string]>([
  ['a periodic run that succeeded', true, paused, 'ready 13 13, complete 10 13, shutdown 4 11, complete 0 4'],
  ['a periodic run that failed', false, paused, 'ready 13 13, failed 10 13, shutdown 4 11, complete 0 4'],
  ['a periodic run that has not started', false, hourly, 'ready 10 10, shutdown 4 11, complete 0 4'],
  ['a waiting task that lost its node', true, hourly, 'ready 90 90, shutdown 13 95, complete 10 13'],
  ['a global periodic service', true, { ...hourly, mode: 'Global' }, 'ready 13 13, complete 10 13'],
  ['a server that exited', false, { ...onFailure, hasPort: true }, 'complete 10 13'],
  ['a global server that exited', false, { ...onFailure, hasPort: true, mode: 'Global' }, 'complete 10 13'],
  ['a finished task that was scaled to 0', true, { ...never, replicas: 0 }, 'complete 10 13'],
])('the rollout of %s is complete: %s', (_, expected, options, history) => {
  const { service, tasks } = observeService(options, history);
  const upToDate = new Set(tasks.map(({ id }) => id).filter((id) => !['0-0', '0-4'].includes(id)));
  const read = { service, tasks, upToDate };
  expect(getRolloutStatus(read).isReached).toBe(expected);
  expect(isPausedByFailure(read)).toBe(options === paused && !expected);
});

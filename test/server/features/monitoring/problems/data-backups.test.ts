// How the label `skep.backup` is read, and when the service that it names counts as stopped.
import { expect, it } from 'vitest';
import {
  isBackupStopped,
  parseBackupLabel,
} from '../../../../../server/features/monitoring/problems/detect-data-backups.ts';
import { buildService, parseHistory, type ServiceOptions } from '../../../../support/task-history.ts';

it.each<[string, string[] | null]>([
  ['backup_dump', ['backup_dump']],
  [' dump, files;logs ', ['dump', 'files', 'logs']],
  ['external', []],
  ['External: nightly snapshots of the disk', []],
  ['true', []],
  ['external_dump', ['external_dump']],
  ['external-dump', ['external-dump']],
  ['none', null],
  ['False', null],
  [' , ', null],
  ['', null],
])('reads the label %j as %j', (value, names) => {
  expect(parseBackupLabel(buildService({ labels: { 'Skep.Backup': value } }))).toEqual(names);
});

const periodic = { 'skep.kind': 'periodic' };
const cronjob = { 'swarm.cronjob.enable': 'true' };
const recipe = { labels: periodic, delaySeconds: 1800 };

it.each<[string, boolean, ServiceOptions, string?]>([
  ['the recipe at 0 replicas', true, { ...recipe, replicas: 0 }],
  ['a server with its own schedule at 0 replicas', true, { replicas: 0 }],
  ['a server that restarts on failure at 0 replicas', true, { condition: 'on-failure', replicas: 0 }],
  ['the recipe during its restart', false, recipe, 'starting 100 101, shutdown 0 100'],
  ['the recipe without a task yet', false, recipe],
  ['a service of swarm-cronjob', false, { labels: cronjob, condition: 'on-failure', replicas: 0 }],
  ['a service that is never restarted', false, { condition: 'none', replicas: 0 }],
  ['a one-time service', false, { labels: { 'skep.kind': 'once' }, condition: 'on-failure', replicas: 0 }],
  ['a periodic service that a scheduler starts', false, { labels: periodic, condition: 'none', replicas: 0 }],
  ['a periodic service whose restart delay is no schedule', false, { labels: periodic, replicas: 0 }],
  ['a finished job', false, { mode: 'ReplicatedJob' }, 'complete 0 4 complete'],
  ['a global service', false, { mode: 'Global' }, 'running 0 1'],
  ['a service during its move', false, { labels: { 'skep.temporary.stop.1': 'operation' }, replicas: 0 }],
])('%s is stopped: %s', (_, isStopped, options, history = '') => {
  expect(isBackupStopped({ service: buildService(options), tasks: parseHistory(history) })).toBe(isStopped);
});

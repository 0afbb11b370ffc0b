// The commands for services. Where a function also takes ids, the mutation uses them instead of the names.
import type { MutationInputs } from '../../../shared/generated/mutations.ts';
import { type SkepCommand, stepView } from '../next-step.ts';
import { defineCommands, type FlagValue, listFlagValues } from './command.ts';

const { read, change } = defineCommands({ inStack: true, concernsStack: true, needsCluster: true });

export type UpdateInput = Partial<MutationInputs['updateService']>;

/** The field that a flag changes decides who may use it, and whether tasks restart. */
const fieldByFlag = {
  args: 'args',
  'constraint-add': 'constraints',
  'constraint-rm': 'constraints',
  'env-add': 'setEnv',
  force: 'forceUpdate',
  image: 'image',
  'label-add': 'labels',
  'label-rm': 'labels',
  'limit-cpu': 'resources',
  'limit-memory': 'resources',
  'log-driver': 'logDriver',
  'log-opt': 'logDriver',
  mount: 'mounts',
  'network-add': 'networks',
  'network-rm': 'networks',
  'publish-add': 'ports',
  'replicas-max-per-node': 'maxReplicasPerNode',
  'reserve-cpu': 'resources',
  'reserve-memory': 'resources',
  'restart-condition': 'restartPolicy',
  'restart-delay': 'restartPolicy',
  'rollback-order': 'rollbackConfig',
  'rollback-parallelism': 'rollbackConfig',
  'update-failure-action': 'updateConfig',
  'update-order': 'updateConfig',
  'update-parallelism': 'updateConfig',
  user: 'user',
} as const;

export type UpdateFlags = { [Flag in keyof typeof fieldByFlag]?: FlagValue };

const updateService = (service: string, flags: UpdateFlags, input?: UpdateInput): SkepCommand =>
  change('updateService', ['skep service update', flags, service], {
    input: input && { service, ...input },
    view: stepView('SERVICE_EDITOR'),
    target: service,
    fields: Object.entries(flags).flatMap(([flag, value]) =>
      listFlagValues(value).length > 0 ? fieldByFlag[flag as keyof UpdateFlags] : [],
    ),
    ...(flags['label-add'] && { label: String(flags['label-add']) }),
  });

type Move = { from?: string | null; to?: string };

export const serviceCommands = {
  listServices: () => read(['skep service ls']),
  listTasks: (service: string) => read(['skep service ps', service], { view: stepView('SERVICE') }),
  inspectService: (service: string) =>
    read(['skep service inspect', service], { view: stepView('SERVICE_EDITOR') }),
  showLogs: (service: string) =>
    read(['skep service logs --tail 50', service], {
      permission: 'log:read',
      view: stepView('SERVICE_LOGS'),
    }),
  updateService,
  forceUpdate: (service: string) => updateService(service, { force: true }, { forceUpdate: true }),
  continueUpdate: (service: string) =>
    updateService(
      service,
      { 'update-failure-action': 'continue' },
      { updateConfig: { failureAction: 'CONTINUE' } },
    ),
  useStopFirst: (service: string) =>
    updateService(
      service,
      { 'update-order': 'stop-first', 'rollback-order': 'stop-first' },
      { updateConfig: { order: 'STOP_FIRST' }, rollbackConfig: { order: 'STOP_FIRST' } },
    ),
  addConstraint: (service: string, constraint: string) =>
    updateService(service, { 'constraint-add': constraint }),
  labelService: (service: string, key: string, value: string, id = service) => {
    const input = { service: id, from: { Labels: {} }, spec: { Labels: { [key]: value } } };
    return updateService(service, { 'label-add': `${key}=${value}` }, input);
  },
  scaleService: (service: string, replicas: number, id = service) =>
    change('scaleService', ['skep service scale', `${service}=${replicas}`], {
      input: { services: [{ service: id, replicas }] },
    }),
  removeWaitingTasks: (service: string, replicas: number) =>
    change('scaleService', ['skep service scale --keep-running', `${service}=${replicas}`], {
      input: { services: [{ service, replicas }], keepRunningTasks: true },
    }),
  scaleServices: (services: readonly { name: string; replicas: number }[]) =>
    change('scaleService', [
      'skep service scale',
      ...services.map(({ name, replicas }) => `${name}=${replicas}`),
    ]),
  setReplicas: (service: string, replicas: number) =>
    change('updateService', ['skep service scale', `${service}=${replicas}`], {
      input: { service, replicas },
    }),
  rollBackService: (service: string) =>
    change('rollbackService', ['skep service rollback', service], { input: { service }, target: service }),
  removeServices: (services: readonly string[]) => change('removeService', ['skep service rm', ...services]),
  /** @param hosts their names, or those of their nodes. The default is the hosts with the service's data. */
  pinService: (service: string, hosts: readonly string[] = []) =>
    change('pinService', ['skep service pin', service, { host: hosts }], {
      input: { service, ...(hosts.length > 0 && { hosts }) },
    }),
  pinServices: (services: readonly string[]) => change('pinService', ['skep service pin', ...services]),
  pinAllServices: () => change('pinService', ['skep service pin --all']),
  unpinService: (service: string) =>
    change('unpinService', ['skep service unpin', service], { input: { service } }),
  moveService: (
    service: string,
    flags: { to?: string; 'replace-constraints'?: boolean; 'dry-run'?: true } = {},
  ) => change('moveService', ['skep service move', service, flags], { inStack: false }),
  acceptMove: (service: string, nodes: Move = {}, ids = nodes) =>
    change('acceptDataMove', ['skep service accept-move', service, nodes], { input: { service, ...ids } }),
};

// Defines a service's editable options, grouped as in the form. `path` locates an option both in the mutation
// input and in the query result.
import type { fieldCodecs } from './field-codecs.ts';

export type ServiceOption = {
  path: string;
  label: string;
  kind: keyof typeof fieldCodecs;
  hint?: string;
  /** The allowed values, with their labels. */
  choices?: Readonly<Record<string, string>>;
  /** An empty field is sent as 0, which means unlimited. */
  isLimit?: boolean;
  /** The lines of this list are meaningful only together, so they are not merged individually. */
  isOrdered?: boolean;
};

const createPolicyOptions = (prefix: 'updateConfig' | 'rollbackConfig'): ServiceOption[] => [
  { path: `${prefix}.parallelism`, label: 'Tasks at once', kind: 'number', hint: '0: all' },
  { path: `${prefix}.delaySeconds`, label: 'Seconds between them', kind: 'number' },
  {
    path: `${prefix}.order`,
    label: 'Order',
    kind: 'text',
    choices: { STOP_FIRST: 'Stop the old task first', START_FIRST: 'Start the new task first' },
  },
  {
    path: `${prefix}.failureAction`,
    label: 'If it fails',
    kind: 'text',
    choices: {
      PAUSE: 'Pause',
      CONTINUE: 'Continue',
      ...(prefix === 'updateConfig' && { ROLLBACK: 'Roll back' }),
    },
  },
  { path: `${prefix}.monitorSeconds`, label: 'Seconds to watch a new task', kind: 'number' },
  {
    path: `${prefix}.maxFailureRatio`,
    label: 'Share of tasks that may fail',
    kind: 'number',
    hint: '0 to 1',
  },
];

export const optionGroups: readonly {
  title: string;
  options: readonly ServiceOption[];
  /** Another group uses the same field labels, so the change preview prefixes them with the group's title. */
  hasSharedLabels?: boolean;
}[] = [
  {
    title: 'What runs',
    options: [
      { path: 'image', label: 'Image', kind: 'text', hint: 'For example registry.example/shop/api:2.41.3' },
      { path: 'replicas', label: 'Tasks', kind: 'number' },
    ],
  },
  {
    title: 'Network',
    options: [
      { path: 'ports', label: 'Published ports', kind: 'ports' },
      { path: 'networks', label: 'Networks', kind: 'lines' },
      {
        path: 'endpointMode',
        label: 'Endpoint mode',
        kind: 'text',
        choices: { VIP: 'Virtual IP (vip)', DNSRR: 'DNS round robin (dnsrr)' },
      },
    ],
  },
  {
    title: 'Limits for each task',
    options: [
      { path: 'resources.memoryLimitBytes', label: 'Memory, MiB', kind: 'mebibytes', isLimit: true },
      { path: 'resources.cpuLimit', label: 'CPU, cores', kind: 'number', isLimit: true },
      {
        path: 'resources.memoryReservationBytes',
        label: 'Reserved memory, MiB',
        kind: 'mebibytes',
        isLimit: true,
      },
      { path: 'resources.cpuReservation', label: 'Reserved CPU, cores', kind: 'number', isLimit: true },
    ],
  },
  {
    title: 'Placement',
    options: [
      { path: 'constraints', label: 'Constraints', kind: 'lines', hint: 'For example node.labels.zone == a' },
      {
        path: 'preferences',
        label: 'Spread over',
        kind: 'lines',
        isOrdered: true,
        hint: 'For example node.labels.zone',
      },
      { path: 'maxReplicasPerNode', label: 'Max replicas per node', kind: 'number', isLimit: true },
    ],
  },
  {
    title: 'Mounts, secrets and configs',
    options: [
      { path: 'mounts', label: 'Mounts', kind: 'mounts' },
      { path: 'secrets', label: 'Secrets', kind: 'files' },
      { path: 'configs', label: 'Configs', kind: 'files' },
    ],
  },
  {
    title: 'Process',
    options: [
      { path: 'args', label: 'Command', kind: 'lines', hint: 'One argument on each line', isOrdered: true },
      {
        path: 'command',
        label: 'Entrypoint',
        kind: 'lines',
        isOrdered: true,
        hint: 'Replaces the one of the image',
      },
      { path: 'user', label: 'User', kind: 'text' },
      { path: 'workingDirectory', label: 'Working directory', kind: 'text' },
      { path: 'hostname', label: 'Hostname', kind: 'text' },
      { path: 'stopGraceSeconds', label: 'Seconds to stop', kind: 'number' },
      { path: 'capabilitiesAdd', label: 'Capabilities', kind: 'lines', hint: 'For example NET_ADMIN' },
    ],
  },
  { title: 'Updates', options: createPolicyOptions('updateConfig'), hasSharedLabels: true },
  { title: 'Rollbacks', options: createPolicyOptions('rollbackConfig'), hasSharedLabels: true },
  {
    title: 'Restarts',
    options: [
      {
        path: 'restartPolicy.condition',
        label: 'Restart tasks',
        kind: 'text',
        choices: { ANY: 'Always', ON_FAILURE: 'After a failure', NONE: 'Never' },
      },
      { path: 'restartPolicy.delaySeconds', label: 'Delay, seconds', kind: 'number' },
      { path: 'restartPolicy.maxAttempts', label: 'Max attempts', kind: 'number', isLimit: true },
      { path: 'restartPolicy.windowSeconds', label: 'Seconds to watch a restart', kind: 'number' },
    ],
  },
  {
    title: 'Labels',
    options: [
      { path: 'labels', label: 'Of the service', kind: 'labels', hint: 'For example team=shop' },
      { path: 'containerLabels', label: 'Of its containers', kind: 'labels' },
    ],
  },
];

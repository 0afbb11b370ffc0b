// What can be set of a service, in the groups of its form. `at` is the place in the input, and in what the server answers.
import type { kinds } from './kinds.ts';

export type Option = {
  at: string;
  label: string;
  kind: keyof typeof kinds;
  hint?: string;
  /** One of these. */
  choices?: Readonly<Record<string, string>>;
  /** Empty is 0, which is no limit. */
  isLimit?: boolean;
  /** A list of which each line means something only with the others. */
  isOrdered?: boolean;
};

const policy = (at: 'updateConfig' | 'rollbackConfig'): Option[] => [
  { at: `${at}.parallelism`, label: 'Tasks at once', kind: 'number', hint: '0: all' },
  { at: `${at}.delaySeconds`, label: 'Seconds between them', kind: 'number' },
  {
    at: `${at}.order`,
    label: 'Order',
    kind: 'text',
    choices: { STOP_FIRST: 'Stop the old task first', START_FIRST: 'Start the new task first' },
  },
  {
    at: `${at}.failureAction`,
    label: 'If it fails',
    kind: 'text',
    choices: {
      PAUSE: 'Pause',
      CONTINUE: 'Continue',
      ...(at === 'updateConfig' && { ROLLBACK: 'Roll back' }),
    },
  },
  { at: `${at}.monitorSeconds`, label: 'Seconds to watch a new task', kind: 'number' },
  { at: `${at}.maxFailureRatio`, label: 'Share of tasks that may fail', kind: 'number', hint: '0 to 1' },
];

export const groups: readonly {
  title: string;
  options: readonly Option[];
  /** Another group has the same labels. */
  hasSharedLabels?: boolean;
}[] = [
  {
    title: 'What runs',
    options: [
      { at: 'image', label: 'Image', kind: 'text', hint: 'For example registry.example/shop/api:2.41.3' },
      { at: 'replicas', label: 'Tasks', kind: 'number' },
    ],
  },
  {
    title: 'Network',
    options: [
      { at: 'ports', label: 'Published ports', kind: 'ports' },
      { at: 'networks', label: 'Networks', kind: 'lines' },
      {
        at: 'endpointMode',
        label: 'Its name leads to',
        kind: 'text',
        choices: { VIP: 'One virtual IP', DNSRR: 'The address of each task' },
      },
    ],
  },
  {
    title: 'Limits for each task',
    options: [
      { at: 'resources.memoryLimitBytes', label: 'Memory, MiB', kind: 'mebibytes', isLimit: true },
      { at: 'resources.cpuLimit', label: 'CPU, cores', kind: 'number', isLimit: true },
      {
        at: 'resources.memoryReservationBytes',
        label: 'Reserved memory, MiB',
        kind: 'mebibytes',
        isLimit: true,
      },
      { at: 'resources.cpuReservation', label: 'Reserved CPU, cores', kind: 'number', isLimit: true },
    ],
  },
  {
    title: 'Where it runs',
    options: [
      { at: 'constraints', label: 'Constraints', kind: 'lines', hint: 'For example node.labels.zone == a' },
      {
        at: 'preferences',
        label: 'Spread over',
        kind: 'lines',
        isOrdered: true,
        hint: 'For example node.labels.zone',
      },
      { at: 'maxReplicasPerNode', label: 'Most tasks on a node', kind: 'number', isLimit: true },
    ],
  },
  {
    title: 'Mounts, secrets and configs',
    options: [
      { at: 'mounts', label: 'Mounts', kind: 'mounts' },
      { at: 'secrets', label: 'Secrets', kind: 'files' },
      { at: 'configs', label: 'Configs', kind: 'files' },
    ],
  },
  {
    title: 'Process',
    options: [
      { at: 'args', label: 'Command', kind: 'lines', hint: 'One argument on each line', isOrdered: true },
      {
        at: 'command',
        label: 'Entrypoint',
        kind: 'lines',
        isOrdered: true,
        hint: 'Replaces the one of the image',
      },
      { at: 'user', label: 'User', kind: 'text' },
      { at: 'workingDirectory', label: 'Working directory', kind: 'text' },
      { at: 'hostname', label: 'Hostname', kind: 'text' },
      { at: 'stopGraceSeconds', label: 'Seconds to stop', kind: 'number' },
      { at: 'capabilitiesAdd', label: 'Capabilities', kind: 'lines', hint: 'For example NET_ADMIN' },
    ],
  },
  { title: 'Updates', options: policy('updateConfig'), hasSharedLabels: true },
  { title: 'Rollbacks', options: policy('rollbackConfig'), hasSharedLabels: true },
  {
    title: 'Restarts',
    options: [
      {
        at: 'restartPolicy.condition',
        label: 'Restart tasks',
        kind: 'text',
        choices: { ANY: 'Always', ON_FAILURE: 'After a failure', NONE: 'Never' },
      },
      { at: 'restartPolicy.delaySeconds', label: 'Seconds before it', kind: 'number' },
      { at: 'restartPolicy.maxAttempts', label: 'Most attempts', kind: 'number', isLimit: true },
      { at: 'restartPolicy.windowSeconds', label: 'Seconds to watch a restart', kind: 'number' },
    ],
  },
  {
    title: 'Labels',
    options: [
      { at: 'labels', label: 'Of the service', kind: 'labels', hint: 'For example team=shop' },
      { at: 'containerLabels', label: 'Of its containers', kind: 'labels' },
    ],
  },
];

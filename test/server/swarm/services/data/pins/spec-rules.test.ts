// When a pin limits the replicas, and which settings of a service warn about a second task on its data.
import { expect, it } from 'vitest';
import type { Cluster } from '../../../../../../server/swarm/clusters/cluster.ts';
import { warnAboutHoldLimits } from '../../../../../../server/swarm/services/data/pins/hold-warnings.ts';
import { keepsReplicaLimit } from '../../../../../../server/swarm/services/data/pins/replica-limit.ts';
import { getPinSpecChange, withPin } from '../../../../../../server/swarm/services/data/pins/write-spec.ts';
import { warnAboutStartFirst } from '../../../../../../server/swarm/services/data/warnings/start-first-warning.ts';
import { requiresConfirmation } from '../../../../../../shared/confirmation.ts';
import { addOneHostPin, hasOneReplicaPin } from '../../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../../shared/service-spec.ts';
import { applySpecChange } from '../../../../../../shared/spec-policy/apply-change.ts';

const withMount = (mount: object) => ({
  TaskTemplate: {
    ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data', ...mount }] },
  },
});
const settings = {
  stopped: { Mode: { Replicated: { Replicas: 0 } } },
  scaled: { Mode: { Replicated: { Replicas: 2 } } },
  startFirst: { UpdateConfig: { Order: 'start-first' } },
  rollbackStartFirst: { RollbackConfig: { Order: 'start-first' } },
  concurrent: { Labels: { 'skep.concurrent-writers': 'true' } },
  disposable: { Labels: { 'skep.disposable-volumes': 'true' } },
  readOnly: withMount({ ReadOnly: true }),
  perSlot: withMount({ Source: 'data-{{.Task.Slot}}' }),
  hostPort: { EndpointSpec: { Ports: [{ PublishMode: 'host', PublishedPort: 5432, TargetPort: 5432 }] } },
  ingressPort: { EndpointSpec: { Ports: [{ PublishedPort: 5432, TargetPort: 5432 }] } },
  grace57: { TaskTemplate: { ContainerSpec: { StopGracePeriod: 57e9 } } },
  grace58: { TaskTemplate: { ContainerSpec: { StopGracePeriod: 58e9 } } },
  noDelay: { TaskTemplate: { RestartPolicy: { Delay: 0 } } },
  noRestart: { TaskTemplate: { RestartPolicy: { Condition: 'none' } } },
};
type Settings = (keyof typeof settings)[];
const toSpec = (names: Settings): ServiceSpec =>
  names.reduce<ServiceSpec>((spec, name) => applySpecChange(spec, settings[name]), {
    Name: 'db',
    Mode: { Replicated: { Replicas: 1 } },
    ...withMount({}),
  });

it.each<[Settings, boolean]>([
  [[], true],
  [['stopped'], true],
  [['scaled'], false],
  [['startFirst'], false],
  [['rollbackStartFirst'], false],
  [['concurrent'], false],
  [['disposable'], false],
  [['readOnly'], false],
  [['perSlot'], false],
])('a new pin of a service with %j limits its replicas: %s', (names, expected) => {
  expect(hasOneReplicaPin(withPin(toSpec(names), 1))).toBe(expected);
});

it('does not write a pin again only for its limit', () => {
  expect(getPinSpecChange(addOneHostPin(toSpec([]), false), 1)).toBeNull();
});

it.each<[boolean, Settings, Settings, boolean, boolean]>([
  [false, [], [], false, false],
  [false, [], [], true, true],
  [false, [], ['startFirst'], true, false],
  [true, [], [], false, true],
  [true, [], ['scaled'], false, false],
  [true, [], ['startFirst'], false, false],
  [true, [], ['concurrent'], false, false],
  [true, ['scaled'], ['scaled'], true, true],
  [true, ['startFirst'], ['startFirst'], true, true],
  [true, ['scaled'], ['scaled', 'concurrent'], false, false],
])('limit %s, from %j to %j, new tasks %s: limit %s', (isLimited, current, next, replacesTasks, expected) => {
  expect(keepsReplicaLimit(addOneHostPin(toSpec(current), isLimited), toSpec(next), replacesTasks)).toBe(
    expected,
  );
});

it.each<[Settings | null, Settings, boolean]>([
  [null, ['startFirst'], true],
  [[], ['startFirst'], true],
  [[], ['rollbackStartFirst'], true],
  [['rollbackStartFirst'], ['rollbackStartFirst', 'startFirst'], true],
  [['startFirst', 'concurrent'], ['startFirst'], true],
  [['startFirst'], ['startFirst'], false],
  [[], ['startFirst', 'concurrent'], false],
  [[], ['startFirst', 'disposable'], false],
  [[], ['startFirst', 'readOnly'], false],
  [[], ['startFirst', 'hostPort'], false],
  [['scaled'], ['startFirst', 'scaled'], false],
])('a change of protected data from %j to %j asks for confirmation: %s', (current, next, expected) => {
  const change = { current: current && { id: 'a', spec: toSpec(current) }, spec: toSpec(next) };
  const warn = (protection: string) => warnAboutStartFirst({ protection } as Cluster, change, []);
  expect(warn('DATA').some(requiresConfirmation)).toBe(expected);
  expect(warn('NONE')).toEqual([]);
});

it.each<[Settings, string[]]>([
  [[], []],
  [['grace57'], []],
  [['grace58'], ['SLOW_STOP']],
  [['grace58', 'ingressPort'], ['SLOW_STOP']],
  [['noDelay'], ['SHORT_RESTART_DELAY']],
  [['noDelay', 'noRestart'], []],
  [['grace58', 'noDelay', 'hostPort'], []],
  [['grace58', 'noDelay', 'concurrent'], []],
])('the pin of a service with %j warns once of %j', (names, codes) => {
  const [spec, pinned] = [toSpec(names), withPin(toSpec(names), 1)];
  const warnings = warnAboutHoldLimits({ id: 'a', spec }, pinned);
  expect(warnings.map(({ code }) => code)).toEqual(codes);
  expect(warnings.some(requiresConfirmation)).toBe(false);
  expect(warnAboutHoldLimits({ id: 'a', spec: pinned }, pinned)).toEqual([]);
  expect(warnAboutHoldLimits(null, spec)).toEqual([]);
});

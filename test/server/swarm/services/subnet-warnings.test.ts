// A change warns if it needs more addresses than a network has, and only then.
import { expect, it } from 'vitest';
import {
  type AddressChange,
  getSubnetWarnings,
  toPlannedNetwork,
} from '../../../../server/swarm/services/plan/subnet-warnings.ts';
import { createCachedSwarm, toNode } from '../../../support/cached-swarm.ts';

type Fields = Record<string, any>;

const toSpec = (Name: string, Replicas: number, { template, ...fields }: Fields = {}): Fields => ({
  Name,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'bb:1' }, Networks: [{ Target: 'net' }], ...template },
  ...fields,
});
const create = (...args: Parameters<typeof toSpec>): AddressChange => ({
  current: null,
  spec: toSpec(...args),
});
const createMany = (count: number, fields?: Fields) =>
  Array.from({ length: count }, (_, index) => create(`s${index}`, 1, fields));
const toExisting = (name: string, subnet: string) => ({
  ...toPlannedNetwork(name, [subnet], 24),
  id: `${name}-id`,
});

const old = toSpec('old', 100, { template: { Networks: [{ Target: 'used-id' }] } });
const changeOld = (spec: Fields | null): AddressChange => ({ current: { id: 'old', spec: old }, spec });
const nodes = [toNode('a'), toNode('b'), toNode('c'), toNode('d', { availability: 'DRAIN' })];
const { state, cluster } = createCachedSwarm(nodes, [{ Spec: old, tasks: Array(100).fill({}) }]);
const networks = [
  toPlannedNetwork('net', [], 24),
  toPlannedNetwork('large', ['10.8.0.0/16'], 24),
  toExisting('used', '10.0.1.0/24'),
  { ...toExisting('ingress', '10.0.0.0/24'), ingress: true },
];

const on = (Target: string, template: Fields = {}) => ({ template: { Networks: [{ Target }], ...template } });
const constrained = (constraint: string) => on('net', { Placement: { Constraints: [constraint] } });
const publishing = (PublishMode?: string) => ({
  template: { Networks: [] },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishMode }] },
});

it.each<[string, AddressChange[], string[]]>([
  ['few tasks', [create('web', 200)], []],
  ['tasks, a virtual IP and three nodes', [create('web', 300)], ['SUBNET_FULL net 304']],
  ['exactly the capacity', [create('web', 249)], ['SUBNET_NEARLY_FULL net 253']],
  ['one more', [create('web', 250)], ['SUBNET_FULL net 254']],
  ['many services', createMany(300), ['SUBNET_FULL net 603']],
  ['virtual IPs', createMany(150), ['SUBNET_FULL net 303']],
  ['no virtual IPs', createMany(150, { EndpointSpec: { Mode: 'dnsrr' } }), []],
  ['one eligible node', [create('web', 300, constrained('node.hostname==a'))], ['SUBNET_FULL net 302']],
  ['no eligible node', [create('web', 300, constrained('node.hostname==x'))], ['SUBNET_FULL net 301']],
  ['global services', createMany(70, { Mode: { Global: {} } }), ['SUBNET_FULL net 283']],
  [
    'global services on one node',
    createMany(70, { Mode: { Global: {} }, ...constrained('node.hostname==a') }),
    [],
  ],
  [
    'a job in turns',
    [create('job', 0, { Mode: { ReplicatedJob: { MaxConcurrent: 5, TotalCompletions: 900 } } })],
    [],
  ],
  ['a large subnet', [create('web', 300, on('large'))], []],
  ['the host network', [create('web', 300, on('host'))], []],
  ['an ingress port, with all nodes', [create('web', 300, publishing())], ['SUBNET_FULL ingress 305']],
  ['a host port', [create('web', 300, publishing('host'))], []],
  ['existing users', [create('web', 160, on('used'))], ['SUBNET_FULL used 265']],
  ['existing users that are removed', [create('web', 160, on('used')), changeOld(null)], []],
  ['scaling, without counting tasks twice', [changeOld(toSpec('old', 200, on('used')))], []],
  ['scaling too far', [changeOld(toSpec('old', 260, on('used')))], ['SUBNET_FULL used 264']],
  ['a move to another network', [changeOld(toSpec('old', 260))], ['SUBNET_FULL net 264']],
  ['no growth', [{ current: { id: 'web', spec: toSpec('web', 300) }, spec: toSpec('web', 300) }], []],
])('counts %s', (_, changes, expected) => {
  const warnings = getSubnetWarnings(state, cluster, changes, networks);
  expect(
    warnings.map(({ code, message }) =>
      [code, ...(/network (\w+) \D+(\d+)/.exec(message)?.slice(1) ?? [])].join(' '),
    ),
  ).toEqual(expected);
});

it('takes the size of a new subnet from the address pool', () => {
  const warn = (length: number) =>
    getSubnetWarnings(state, cluster, [create('web', 300)], [toPlannedNetwork('net', [], length)]);
  expect(warn(20)).toEqual([]);
  expect(warn(24)).toMatchObject([
    {
      message:
        'the network net would need about 304 IP addresses, and a /24 subnet has room for 253. The other tasks would not start',
      nextSteps: [{ text: expect.stringContaining('ipam.config') }],
    },
  ]);
});

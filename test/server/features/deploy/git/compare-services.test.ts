// Which changes to a running service make a followed stack differ from git.
import { expect, it } from 'vitest';
import { compareServices } from '../../../../../server/features/deploy/git/follow/compare-services.ts';
import { parseDeployedService } from '../../../../../server/features/deploy/stacks/stack-state.ts';
import { toPinConstraint } from '../../../../../shared/service-pins.ts';
import type { ServiceSpec } from '../../../../../shared/service-spec.ts';
import { addTemporaryChange, type TemporaryChange } from '../../../../../shared/temporary-changes.ts';

type Fields = Record<string, any>;

const [first, second] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);

const toSpec = (fields: Fields = {}): ServiceSpec => {
  const { written = 'nginx:1.27', image = `nginx:1.27@${first}`, replicas, labels, task } = fields;
  return {
    Name: 'shop_web',
    Labels: { 'com.docker.stack.namespace': 'shop', 'com.docker.stack.image': written, ...labels },
    Mode: { Replicated: replicas === undefined ? {} : { Replicas: replicas } },
    TaskTemplate: {
      ContainerSpec: { Image: image },
      Placement: { Platforms: [{ OS: 'linux', Architecture: 'amd64' }] },
      ...task,
    },
  };
};

const withTemporary = (change: Fields): ServiceSpec =>
  addTemporaryChange(toSpec({ replicas: 2 }), { ...change, operationId: 'operation' } as TemporaryChange);

const scheduled = {
  labels: { 'swarm.cronjob.enable': 'true' },
  task: { RestartPolicy: { Condition: 'none' } },
};
const pinned = { Placement: { Constraints: [toPinConstraint('shop_web')] } };
const withContainer = (fields: Fields): Fields => ({
  task: { ContainerSpec: { Image: `nginx:1.27@${first}`, ...fields } },
});
const toLists = (names: string[]): Fields => ({
  task: {
    ...withContainer({
      Mounts: names.map((name) => ({ Type: 'volume', Source: name, Target: `/${name}` })),
      Ulimits: names.map((Name) => ({ Name, Soft: 1, Hard: 1 })),
      Groups: names,
      CapabilityAdd: names,
      DNSConfig: { Options: names },
    }).task,
    Networks: names.map((Target) => ({ Target })),
    Placement: { Constraints: names.map((name) => `node.labels.${name}==1`) },
  },
});
const withNameservers = (...Nameservers: string[]): Fields => withContainer({ DNSConfig: { Nameservers } });
const withDigest = { written: `nginx:1.27@${first}` };

it.each<[string, Fields, ServiceSpec, string | undefined]>([
  ['a pin', {}, toSpec({ task: pinned }), undefined],
  [
    'the constraint of a drain',
    { replicas: 2 },
    withTemporary({ kind: 'EXCLUSION', nodeId: 'n1' }),
    undefined,
  ],
  [
    'the extra replica of a drain',
    { replicas: 2 },
    withTemporary({ kind: 'REPLICA', replicas: 2 }),
    undefined,
  ],
  ['the stop during a move', { replicas: 2 }, withTemporary({ kind: 'STOP', replicas: 2 }), undefined],
  ['a forced restart', {}, toSpec({ task: { ForceUpdate: 3 } }), undefined],
  ['lists that docker has sorted', toLists(['b', 'a']), toSpec(toLists(['a', 'b'])), undefined],
  ['lists with another entry', toLists(['b', 'a']), toSpec(toLists(['a', 'b', 'c'])), 'CHANGED'],
  [
    'another order of name servers',
    withNameservers('10.0.0.2', '10.0.0.1'),
    toSpec(withNameservers('10.0.0.1', '10.0.0.2')),
    'CHANGED',
  ],
  ['a newer digest of the tag', {}, toSpec({ image: `nginx:1.27@${second}` }), undefined],
  ['a run by a scheduler', { ...scheduled, replicas: 0 }, toSpec({ ...scheduled, replicas: 1 }), undefined],
  ['scaling where git has no count', {}, toSpec({ replicas: 5 }), undefined],
  ['scaling to 0 where git has no count', {}, toSpec({ replicas: 0 }), 'SCALED'],
  ['another count than git has', { replicas: 2 }, toSpec({ replicas: 5 }), 'SCALED'],
  ['another tag', {}, toSpec({ image: `nginx:1.28@${first}` }), 'CHANGED'],
  [
    'another digest than git has',
    withDigest,
    toSpec({ ...withDigest, image: `nginx:1.27@${second}` }),
    'CHANGED',
  ],
  ['a constraint', {}, toSpec({ task: { Placement: { Constraints: ['node.role==worker'] } } }), 'CHANGED'],
])('classifies %s', async (_, synced, Spec, kind) => {
  const services = [parseDeployedService({ ID: 'id', Version: { Index: 1 }, Spec })];
  const specs = new Map([['shop_web', toSpec(synced)]]);
  expect(await compareServices(['shop_web'], specs, { services, networks: [] })).toEqual(
    kind ? [{ service: 'shop_web', kind }] : [],
  );
});

// A dry run lists every step, and says in time what is wrong with a deadline or a fleet document.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { createPerform, type Perform } from '../support/perform.ts';
import { createAdminCli } from '../support/skep.ts';
import { type System, startSystem } from '../support/system.ts';

let system: System;
let perform: Perform;
beforeAll(async () => {
  system = await startSystem({ engines: { kind: 'simulated', version: '29.0', speed: 10 }, hosts: 1 });
  await system.formSwarm();
  perform = createPerform(system.server.url, system.server.adminKey);
});
afterAll(() => system?.stop());

const toDocument = (cluster: string, rest = ''): string =>
  `skepFleet: 1\ncluster: ${cluster}\nnodes: [{host: ${at(system.members, 0).host.hostname}, role: manager}]\n${rest}`;
const dryRun = (command: string, content: string) => {
  const file = join(system.dir, 'input.yaml');
  writeFileSync(file, content);
  return createAdminCli(system)(`${command} ${file} --dry-run`);
};

it('lists a new network and the service that uses it', async () => {
  const objects = 'networks: [{name: n}]\nservices: [{name: shop, image: "bb:1", networks: [n]}]';
  const { code, out } = await dryRun('fleet apply', toDocument('test', objects));
  expect({ code, steps: out.trim().split('\n').slice(1) }).toEqual({
    code: 0,
    steps: ['Network: create network n', 'Service: create service shop'],
  });
});

it('says that it could not check a service that needs a new network', async () => {
  const objects = 'networks: [{name: n}]\nservices: [{name: shop, image: "bb:1", networks: [n, typo]}]';
  const { err } = await dryRun('fleet apply', toDocument('test', objects));
  expect(err).toMatch(/can check shop only after the earlier steps .*\(PREVIEW_INCOMPLETE\)/);
});

it('checks a service that needs none of the new networks', async () => {
  const objects = 'networks: [{name: n}]\nservices: [{name: shop, image: "bb:1", networks: [typo]}]';
  const { code, err } = await dryRun('fleet apply', toDocument('test', objects));
  expect(code).not.toBe(0);
  expect(err).toContain('no network typo');
});

it('suggests the similar name for a mistyped cluster', async () => {
  const { code, err } = await dryRun('fleet apply', toDocument('tests'));
  expect(code).not.toBe(0);
  expect(err).toMatch(/no cluster tests.*did you mean test\?/is);
});

it.each([
  ['tests', /no cluster tests.*did you mean test\?/is],
  ['other', /^Error: .*swarm/i],
])('shows the refusal in the plan for the cluster name %s', async (name, refusal) => {
  const { code, err } = await createAdminCli(system)('fleet plan -', { input: toDocument(name) });
  expect([code, err]).toEqual([7, expect.stringMatching(refusal)]);
});

it.each(['fleet apply', 'fleet plan'])('%s says that the file is empty', async (command) => {
  const file = join(system.dir, 'empty.yaml');
  writeFileSync(file, '');
  const { code, err } = await createAdminCli(system)(`${command} ${file}`);
  expect({ code, err }).toEqual({ code: 2, err: expect.stringMatching(/the file is empty/i) });
});

it('warns about a deadline that ends within the monitor period', async () => {
  const stack = 'services: {web: {image: bb:1, deploy: {update_config: {monitor: 60s}}}}';
  const { err } = await dryRun('stack deploy shop --deadline 10s -c', stack);
  expect(err).toMatch(/shop_web.*monitor period of 60 s, but the deadline is 10 s/s);

  const warns = async (mutation: string, input: Record<string, unknown>): Promise<boolean> => {
    const { state, warnings } = await perform(mutation, { deadlineSeconds: 10, ...input, dryRun: true });
    expect(state).toBe('SUCCEEDED');
    return warnings.some(({ code }: { code: string }) => code === 'DEADLINE_TOO_SHORT');
  };
  const service = { name: 'api', image: 'bb:1', updateConfig: { monitorSeconds: 60 } };
  expect(await warns('createService', service)).toBe(true);
  for (const change of [{ deadlineSeconds: 120 }, { detach: true }, { replicas: 0 }])
    expect(await warns('createService', { ...service, ...change })).toBe(false);
  await perform('createService', { ...service, replicas: 0 });
  expect(await warns('scaleService', { services: [{ service: 'api', replicas: 1 }] })).toBe(true);
  expect(await warns('updateService', { service: 'api', replicas: 1 })).toBe(true);
  expect(await warns('updateService', { service: 'api', labels: [{ key: 'team' }] })).toBe(false);
});

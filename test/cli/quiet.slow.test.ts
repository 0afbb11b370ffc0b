// `--quiet` shortens standard output, and keeps the warnings on standard error.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../support/at.ts';
import { type PinFixture, startPinFixture } from '../support/pin-fixture.ts';
import { service } from '../support/stack-system.ts';
import { until } from '../support/until.ts';

let swarm: PinFixture;

beforeAll(async () => {
  swarm = await startPinFixture({ hosts: 2 });
});
afterAll(() => swarm?.system.stop());

it('keeps the warnings of a deployment, and of its dry run', async () => {
  const db = service('1', { environment: { PASSWORD: `\${DB_PASS}` }, ports: ['127.0.0.1:5432:5432'] });
  const deploy = (flags: string) =>
    swarm.skep(`stack deploy -c - shop ${flags}`, { input: JSON.stringify({ services: { db } }) });
  const [dryRun, deployment] = [await deploy('-q --dry-run'), await deploy('-q')];
  expect(deployment).toMatchObject({ code: 0, out: 'shop\n' });
  for (const { err } of [dryRun, deployment]) {
    expect(err.match(/^Warning: .*DB_PASS/gm), err).toHaveLength(1);
    expect(err.match(/^Warning: .*ports/gm), err).toHaveLength(1);
    expect(err).not.toMatch(/^(?!Warning: |Hint: |$)/m);
  }
});

it('keeps the warnings of any other change', async () => {
  const { code, out, err } = await swarm.skep(`node demote -q ${at(swarm.workers, 0)}`);
  expect({ code, err }, out).toEqual({ code: 0, err: expect.stringMatching(/^Warning: .*ALREADY_WORKER/) });
});

it('keeps the warning about an install command that works only locally', async () => {
  const { err } = await swarm.skep('host add -q');
  expect(err).toMatch(/^Warning: .*\(LOCAL_ONLY\)\n$/);
});

it('keeps the warnings of a list', async () => {
  const { agent, host } = at(swarm.system.members, 1);
  await agent.end();
  await host.powerOff();
  await until(async () => (await swarm.skep('node ls')).err.includes('Warning: '), 'the node is unhealthy');
  expect(await swarm.skep('node ls -q')).toEqual({
    code: 0,
    out: expect.stringMatching(/^(\w{25}\n){2}$/),
    err: expect.stringMatching(new RegExp(`^Warning: ${host.hostname} `)),
  });
});

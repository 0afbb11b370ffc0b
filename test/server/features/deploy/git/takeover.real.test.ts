// A stack that the docker CLI deployed from a checkout is followed from the same files without a restart.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { docker } from '../../../../support/docker.ts';
import { type PlanFixture, startPlanFixture } from '../../../../support/git/plan-fixture.ts';
import { gracefulCommand } from '../../../../support/services.ts';
import { until } from '../../../../support/until.ts';

const stackFile = `version: "3.8"
services:
  web:
    image: bb:\${TAG:-1}
    entrypoint: ${JSON.stringify(gracefulCommand)}
    env_file: [./web.env, ../common/all.env]
    secrets: [key]
    configs: [{ source: site, target: /etc/site.conf }]
    volumes: ["./data:/data"]
secrets:
  key: { file: ./key.bin }
configs:
  site: { file: ../common/site.conf }
`;
const files: Record<string, string | Buffer> = {
  'apps/shop/stack.yml': `\ufeff${stackFile.replaceAll('\n', '\r\n')}`,
  'apps/shop/web.env': '\ufeffMODE=live\r\nQUOTED="a b"\r\n',
  'apps/shop/key.bin': Buffer.from([0, 255, 13, 10]),
  'apps/shop/data/.gitkeep': '',
  'apps/common/all.env': 'TZ=UTC\n',
  'apps/common/site.conf': 'listen 80;\r\n',
};
const checkout = '/tmp/checkout';

let fixture: PlanFixture;
beforeAll(async () => {
  // Only the oldest engine comes with a docker CLI.
  fixture = await startPlanFixture({
    engines: { kind: 'real', version: '20.10' },
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged' }),
  });
});
afterAll(() => fixture?.stop());

it('previews no restart, and keeps the task, the secret and the config', async () => {
  const { host, engine } = fixture;
  for (const [path, content] of Object.entries(files)) {
    const target = join(String(host.files?.()), checkout, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, content);
  }
  await docker(
    host,
    'stack',
    'deploy',
    '--resolve-image',
    'never',
    '-c',
    `${checkout}/apps/shop/stack.yml`,
    'shop',
  );
  await until(
    async () => (await fixture.listTasks('shop_web')).some(({ Status }) => Status.State === 'running'),
    'the task runs',
  );
  const readState = async () => ({
    tasks: await fixture.listTaskIds('shop_web'),
    spec: (await fixture.inspect('shop_web')).Spec,
    objects: [await engine.get('/secrets'), await engine.get('/configs')],
  });
  const before = await readState();

  await fixture.addRepository('infra', files);
  const paths = ['apps/*/stack.yml'];
  const moved = await fixture.planFollow('infra', { paths, hostFolder: '/srv/shop' });
  expect(moved.stack.shop.plan).toMatchObject({ hasChanges: true, restarts: 1 });
  const hostFolder = `${checkout}/apps/shop`;
  const plan = await fixture.planFollow('infra', { paths, hostFolder });
  expect(plan.stack.shop).toMatchObject({
    isRunning: true,
    plan: { hasChanges: false, restarts: 0, problems: [] },
  });
  await fixture.followAsPlanned('infra', plan, { hostFolder, resolveImage: 'CHANGED' });
  expect(await readState()).toEqual(before);
});

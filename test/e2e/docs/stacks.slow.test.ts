// The examples of docs/apps/stacks.md, and what `skep stack` prints, on SIMULATED engines.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import {
  createManualShell,
  type ManualShell,
  prepare,
  readBashExamples,
  startManualSwarm,
} from '../../support/manual-shell.ts';
import {
  crashingService,
  job,
  type StackSystem,
  service,
  startStackSystem,
} from '../../support/stack-system.ts';

let lab: StackSystem;
let shell: ManualShell;

beforeAll(async () => {
  lab = await startStackSystem({ engines: { kind: 'simulated', version: '28.5', speed: 10 } });
  shell = createManualShell(lab.system);
});
afterAll(() => lab?.system.stop());

const [, pipeline] = at(readBashExamples('docs/apps/stacks.md'), 0);
const runPipeline = (web: object, migration: string) => {
  shell.save('stack.yml', JSON.stringify({ services: { web: { ...web, image: 'known:$TAG' } } }));
  shell.save(
    'migrate.yml',
    JSON.stringify({ services: { migrate: job(migration, { image: 'known:$TAG' }) } }),
  );
  return shell.paste(pipeline);
};

it('migrates and deploys, stops at a failed migration, and rolls a failed release back', async () => {
  const first = await runPipeline(service('1'), 'exit 0');
  expect(first.code, first.output).toBe(0);
  expect(first.output).toMatch(
    /^service shop-migrate_migrate created \(known:1.4.2@sha256:\w{12}; the job runs: it is new\)$/m,
  );
  expect(first.output).toContain('Deployed shop as version 1.');

  expect(await runPipeline(service('2'), 'exit 1')).toMatchObject({
    code: 1,
    output: expect.stringContaining('JOB_FAILED'),
  });
  expect(await lab.listReleases('shop_web')).toEqual(['1']);

  const { code, output } = await runPipeline(crashingService('3'), 'exit 0');
  expect(code).toBe(1);
  expect(output).toMatch(/non-zero exit \(1\)/);
  expect(output).toContain('shop was rolled back to version 1');
  expect(await lab.listReleases('shop_web')).toEqual(['1']);
});

it('prints the plan of a rollback, and what a deployment and a rollback did to each service', async () => {
  await lab.deploy('print', { web: service('1'), old: service('1'), same: service('1') });
  shell.save('next.yml', JSON.stringify({ services: { web: service('2'), same: service('1') } }));
  const { code, output } = await shell.paste(`
    skep stack deploy -c next.yml --resolve-image never --prune print
    skep stack rollback print --dry-run
    skep stack rollback print --with-registry-auth`);
  expect(code, output).toBe(0);
  for (const line of [
    /^service print_same unchanged\nservice print_web updated \(bb:1\)\nservice print_old removed$/m,
    /^update +service +print_web +Env.V: changed; 1 task to restart$/m,
    /^Rolls back to: version 1$/m,
    /^service print_old created \(bb:1\)$/m,
    /^Rolled print back to version 1.$/m,
  ])
    expect(output).toMatch(line);
});

it('deploys, rolls back and fails as the page shows', async () => {
  const { shell: reader } = await startManualSwarm();
  await checkConsoleExamples('docs/apps/stacks.md', reader, { varying: [/web-\d/] });
  const web = {
    image: 'nginx:1.28-alpine',
    command: ['sh', '-c', "echo 'no database configured'; exit 1"],
    deploy: { replicas: 2 },
  };
  reader.save('broken.yml', JSON.stringify({ services: { web } }));
  expect(await reader.paste('skep stack deploy -c broken.yml shop --rollback-on-failure')).toEqual({
    code: 1,
    output: expect.stringMatching(
      /broken.yml:1: the update of shop_web failed and was rolled back.*no database configured.*rolled back to version 3.*PARTIAL, UPDATE_PAUSED/s,
    ),
  });
  expect(await prepare(reader, 'skep stack services shop')).toMatch(/shop_web .* nginx:1.27-alpine/);
});

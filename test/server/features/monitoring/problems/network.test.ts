// Full subnets, restart loops and data path checks that prove nothing, on simulated engines.
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { engines } from '../../../../support/engines.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createProblemLog, type ProblemLog } from '../../../../support/problem-log.ts';
import { createService, removeServices } from '../../../../support/services.ts';
import { type CliRunner, createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

let system: System;
let perform: Perform;
let skep: CliRunner;
let problems: ProblemLog;
let cluster: string;
let manager: LabHost;

beforeAll(async () => {
  system = await startSystem({
    engines,
    hosts: 2,
    agentEnv: ({ index }) =>
      index === 2 ? { SKEP_AGENT_ALLOW: 'reads,membership,AnswerProbes,SendProbes' } : {},
  });
  manager = at(system.members, 0).host;
  await Promise.all(system.members.map(({ host }) => host.importImage?.()));
  cluster = await system.formSwarm();
  perform = createPerform(system.server.url, system.server.adminKey);
  skep = createAdminCli(system);
  problems = createProblemLog(system, skep);
});
afterAll(() => system?.stop());

it('a data path that an agent may not test is named, with the manual test, and does not fail the check', async () => {
  const { out } = await skep('preflight');
  expect(out).toMatch(
    /^WARNS DATA_PATH_NOT_TESTED: 4789\/udp was not tested from and to \S+: the agent of \S+ does not allow probes.*\n.*SKEP_AGENT_ALLOW=\S*probes.*ping -c 3 -s 1422 ADDRESS/m,
  );
  expect(out).toMatch(/^No blocking problems found, but the data path was not tested/m);
  const quiet = await skep('preflight -q');
  expect(quiet.out).not.toContain('/udp');
  // The TCP ports of simulated engines cannot be tested.
  expect(quiet.code).toBe(engines.kind === 'real' ? 0 : 7);
  expect(await problems.list()).toEqual([]);
});

it('a scale warns of a subnet that it would fill, and the full subnet is named', async () => {
  await perform('createNetwork', {
    cluster,
    name: 'tiny',
    subnets: [{ subnet: '10.77.0.0/28' }],
    internal: true,
  });
  for (const name of ['api', 'db'])
    await createService(manager, { name, template: { Networks: [{ Target: 'tiny' }] } });
  const scale = (api: number, db: number, options: object) =>
    perform('scaleService', {
      cluster,
      services: [
        { service: 'api', replicas: api },
        { service: 'db', replicas: db },
      ],
      ...options,
    });
  const warn = async (api: number, db: number): Promise<string[]> =>
    (await scale(api, db, { dryRun: true })).warnings.map(({ code }: { code: string }) => code);
  await until(async () => (await warn(5, 5)).includes('SUBNET_FULL'), 'the services together do not fit');
  expect(await warn(5, 1)).toEqual([]);
  expect(await warn(5, 4)).toEqual(['SUBNET_NEARLY_FULL']);
  const update = await perform('updateService', { cluster, service: 'api', replicas: 14, dryRun: true });
  expect(update.warnings).toMatchObject([{ code: 'SUBNET_FULL', message: expect.stringContaining('tiny') }]);

  await scale(14, 1, { detach: true });
  expect(await problems.waitFor('SUBNET_FULL')).toMatchObject({
    severity: 'ERROR',
    what: 'the network tiny has no free IP address',
    nextStep: {
      command:
        'skep network create --subnet 10.200.0.0/24 --internal tiny-2 && skep service update --network-rm tiny --network-add tiny-2 api && skep service update --network-rm tiny --network-add tiny-2 db',
    },
  });
  await until(
    async () => (await problems.listSymptoms('SUBNET_FULL')).includes('api'),
    'api is listed under it',
  );
  await removeServices(manager);
  await problems.waitForNone();
});

it('a program that ends with exit code 0 is a restart loop only if it is started again', async () => {
  const command = ['sh', '-c', 'exit 0'];
  await createService(manager, {
    name: 'once',
    command,
    template: { RestartPolicy: { Condition: 'on-failure' } },
  });
  await createService(manager, {
    name: 'zero',
    command,
    template: { RestartPolicy: { Condition: 'any', Delay: 2e9 } },
  });
  const problem = await problems.waitFor('CRASH_LOOP');
  expect(await problems.list()).toEqual([problem]);
  expect(problem).toMatchObject({
    what: 'zero keeps restarting',
    cause: expect.stringContaining('its program ends with exit code 0 and is started again'),
    nextStep: { command: 'skep service logs --tail 50 zero' },
  });
  await removeServices(manager);
  await problems.waitForNone();
});

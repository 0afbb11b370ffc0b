// Provokes the states of real engines that are hard to diagnose. With SKEP_RECORD_REPORTS=true, it saves the agent's
// reports for test/server/features/monitoring/problems/engine-reports.test.ts. The tests run in order.
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stableVersion } from '../../../lab/engines/packages.ts';
import { at } from '../../support/at.ts';
import { queryDatabase } from '../../support/database.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { createAdminCli } from '../../support/skep.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../support/wait-for-problem.ts';

let system: System;
let worker: Member;
const agentEnv: NodeJS.ProcessEnv = {};
const reports: Record<string, unknown> = {};
const dayMs = 86_400_000;

const waitForHealth = (expected: object): Promise<unknown> =>
  until(
    async () => {
      const { node } = await system.graphql(
        'query($ref: NodeRef!) { node(ref: $ref) { health { state cause } } }',
        {
          ref: worker.host.hostname,
        },
      );
      expect(node.health).toEqual(expected);
      return true;
    },
    'the node has its health',
    120_000,
  );
const waitUntilHealthy = (): Promise<unknown> => waitForHealth({ state: 'HEALTHY', cause: null });

const record = async (name: string): Promise<void> => {
  const sql = `SELECT "reportJson", "lastSeenAt" FROM "Host" WHERE "id" = '${worker.hostId}'`;
  const { reportJson, lastSeenAt } = at(await queryDatabase(system.dir, sql), 0);
  reports[name] = {
    at: new Date(lastSeenAt),
    report: { ...JSON.parse(reportJson), allow: [], capabilities: [], servers: [] },
  };
};

const certificateFolder = (): string =>
  join(worker.host.files?.() ?? '', 'var/lib/docker/swarm/certificates');

/**
 * The hosts of a lab share one clock. So this gives the engine a certificate from another time instead, which it checks
 * against the clock in the same way.
 */
const installCertificate = (fromMs: number, toMs: number): void => {
  const dir = join(system.dir, `ca-${fromMs}`);
  mkdirSync(dir);
  const openssl = (args: string): unknown =>
    execFileSync('openssl', args.split(' '), { cwd: dir, stdio: 'pipe' });
  const format = (ms: number): string => new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  writeFileSync(join(dir, 'index.txt'), '');
  writeFileSync(
    join(dir, 'ca.cnf'),
    '[ca]\ndefault_ca=own\n[own]\ndatabase=index.txt\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\npolicy=any\n[any]\ncommonName=supplied\n',
  );
  const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  openssl(`req -x509 ${newKey} -subj /CN=swarm-ca -keyout ca.key -out swarm-root-ca.crt`);
  openssl(`req ${newKey} -subj /CN=node -keyout swarm-node.key -out node.csr`);
  openssl(
    `ca -batch -notext -config ca.cnf -cert swarm-root-ca.crt -keyfile ca.key -in node.csr -out swarm-node.crt -startdate ${format(fromMs)} -enddate ${format(toMs)}`,
  );
  for (const file of ['swarm-root-ca.crt', 'swarm-node.crt', 'swarm-node.key'])
    copyFileSync(join(dir, file), join(certificateFolder(), file));
};

const restartEngine = (): Promise<void> => worker.host.stop().then(() => worker.host.start());

beforeAll(async () => {
  // On 20.10, the last promotion cannot succeed (test/server/swarm/nodes/promotion-stuck.long.real.test.ts).
  const engines = { kind: 'real', version: stableVersion } as const;
  system = await startSystem({ engines, hosts: 4, agentEnv: ({ index }) => (index === 4 ? agentEnv : {}) });
  worker = at(system.members, 3);
  await system.formSwarm({ managers: 3 });
  await waitUntilHealthy();
}, 400_000);
afterAll(async () => {
  await system?.stop();
  if (process.env.SKEP_RECORD_REPORTS === 'true')
    writeFileSync(
      new URL('../../fixtures/engine-reports.json', import.meta.url),
      `${JSON.stringify(reports, null, 2)}\n`,
    );
});

it('a reboot changes the boot id and the start of the engine', async () => {
  await record('running');
  await worker.host.powerOff();
  await worker.agent.end();
  await waitForHealth({ state: 'DOWN', cause: 'HOST_UNREACHABLE' });
  // The hosts of a lab share one kernel.
  agentEnv.SKEP_AGENT_BOOT_ID = 'second-boot';
  await worker.host.start();
  await worker.agent.start();
  await waitUntilHealthy();
  await record('rebooted');
});

it('a certificate that is not valid yet is a wrong clock, and a restart of Docker brings the node back', async () => {
  const saved = join(system.dir, 'certificates');
  cpSync(certificateFolder(), saved, { recursive: true });
  installCertificate(Date.now() + dayMs, Date.now() + 90 * dayMs);
  await restartEngine();
  await waitForHealth({ state: 'DOWN', cause: 'WRONG_CLOCK' });
  await record('notYetValid');

  installCertificate(Date.now() - 90 * dayMs, Date.now() - dayMs);
  await restartEngine();
  await waitForHealth({ state: 'DOWN', cause: 'CERTIFICATE_EXPIRED' });
  await record('expired');

  installCertificate(Date.now() + 2 * dayMs, Date.now() + 90 * dayMs);
  await restartEngine();
  await waitForProblem(
    system,
    'SWARM_ERROR',
    ({ nextStep }) => nextStep.command === 'systemctl restart docker',
  );
  cpSync(saved, certificateFolder(), { recursive: true });
  await restartEngine();
  await waitUntilHealthy();
  await waitForProblemToEnd(system, 'SWARM_ERROR');
}, 400_000);

it('a manager that works is no error, although its promotion first dialled a lost manager', async () => {
  const skep = createAdminCli(system);
  const first = at(system.members, 0);
  const run = async (line: string): Promise<void> => {
    const { code, out, err } = await skep(line);
    expect(code, `${line}\n${out}${err}`).toBe(0);
  };
  // The worker joins again, so that its engine remembers the first manager.
  const engine = createEngineApi(worker.host);
  await run(`decommission ${worker.host.hostname} --yes`);
  const { JoinTokens } = await createEngineApi(first.host).get('/swarm');
  await engine.post('/swarm/join', {
    ListenAddr: '0.0.0.0:2377',
    RemoteAddrs: [`${first.host.address}:2377`],
    JoinToken: JoinTokens.Worker,
  });
  await waitUntilHealthy();
  await first.host.powerOff();
  await first.agent.end();
  await waitForProblem(system, 'NODE_DOWN');
  await until(
    async () =>
      (await skep(`decommission ${first.host.hostname} --yes --override NO_FAULT_TOLERANCE --reason lost`))
        .code === 0,
    'it is removed',
    120_000,
    2_000,
  );
  await run(`node promote ${worker.host.hostname} --yes`);
  const { Swarm } = await engine.get('/info');
  process.stdout.write(
    `after the promotion, the engine is ${Swarm.LocalNodeState}: ${JSON.stringify(Swarm.Error)}\n`,
  );
  expect(Swarm.ControlAvailable).toBe(true);
  await waitUntilHealthy();
  await until(
    async () => (await listProblems(system)).every(({ severity }) => severity !== 'ERROR'),
    'no error is listed',
  );
  const { host } = await system.graphql('query($id: ID!) { host(id: $id) { swarm { localState } } }', {
    id: worker.hostId,
  });
  expect(host.swarm.localState).toBe('ACTIVE');
}, 500_000);

// Rebuilds a cluster as the manual shows, on simulated engines.
import { expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { prepare, startManualSwarm, withTranscript } from '../../support/manual-shell.ts';
import { until } from '../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../support/wait-for-problem.ts';

const stackFile = `services:
  db:
    image: postgres:17-alpine
    secrets: [token]
    volumes: [data:/var/lib/postgresql/data]
    deploy: { placement: { constraints: [node.role==worker] } }
  migrate:
    image: postgres:17-alpine
    command: sh -c 'exit 0'
    deploy: { mode: replicated-job }
  backup:
    image: postgres:17-alpine
    deploy: { replicas: 0, restart_policy: { condition: none } }
secrets:
  token: { file: ./token.txt }
volumes:
  data:
`;

it('docs/troubleshooting/lost-quorum.md', async () => {
  const { system, shell } = await startManualSwarm();
  shell.save('stack.yml', stackFile);
  shell.save('token.txt', 'token');
  await prepare(
    shell,
    `skep node update --availability pause web-3
    skep stack deploy -c stack.yml shop
    skep node update --availability active --label-add zone=west web-3`,
  );
  // Simulated tasks create no volumes.
  at(system.machines.world?.engines() ?? [], 1).disk.volumes.set('shop_data', { bytes: 1_000 });
  await system.enrol(await system.machines.addHost());
  const { host, agent } = at(system.members, 0);
  await agent.stop();
  await host.powerOff();
  await waitForProblem(system, 'CLUSTER_UNREACHABLE');

  const reader = withTranscript(shell);
  await checkConsoleExamples('docs/troubleshooting/lost-quorum.md', reader, {
    section: '## Rebuild the cluster',
  });
  for (const text of [
    'shop_migrate is not created, because it is a one-time service: it is a job (NOT_RESTORED)',
    'shop_db is pinned to web-2 (PIN_CHANGED)',
    `[1/8] create secret shop_token
[2/8] create network shop_default
[3/8] stop all tasks on web-2, web-3 and leave the old swarm
[4/8] join as worker: web-2, web-3
[5/8] label web-3
[6/8] create service shop_db
[7/8] create service shop_backup
[8/8] take over the name, versions, grants, approvals, channels and repositories of production`,
    'skep stack deploy -c FILE shop',
    'Keep web-1 off for good',
    'skep host forget web-1',
    'skep cluster forget production-lost',
  ])
    expect(reader.readTranscript()).toContain(text);
  expect(await prepare(shell, 'skep cluster ls')).toMatch(/production-lost/);

  const { nextStep } = await waitForProblem(
    system,
    'REBUILD_UNFINISHED',
    ({ severity }) => severity === 'WARNING',
  );
  const deploy = nextStep.command.replace('FILE', 'stack.yml');
  expect(await prepare(shell, `${deploy} 2>&1`)).not.toContain('shop_migrate was removed');
  await until(
    async () => !(await listProblems(system)).some(({ what }) => what === 'shop is not fully restored'),
    'the stack is restored',
  );
  await prepare(shell, 'skep host forget web-1 && skep cluster forget production-lost');
  await waitForProblemToEnd(system, 'REBUILD_UNFINISHED');
});

// Destroys the only manager twice: the first time the swarm is restored from a copy, the second time it is
// rebuilt in a new one. Then a node stays down until its certificate is at risk.
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../../../lab/host.ts';
import { at } from '../../../../support/at.ts';
import { queryDatabase } from '../../../../support/database.ts';
import { readShellBlocks } from '../../../../support/doc-commands.ts';
import { docker, listNodes } from '../../../../support/docker.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import {
  configContent,
  deployShop,
  envValue,
  pasteOrFail,
  readAdvice,
  secretValue,
  useOperatorKey,
} from '../../../../support/lost-managers.ts';
import { createManualShell, type ManualShell } from '../../../../support/manual-shell.ts';
import { createService } from '../../../../support/services.ts';
import { type Member, type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { listProblems, waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

const [backUp = '', restore = ''] = readShellBlocks(
  'docs/troubleshooting/lost-quorum.md',
  '## Back up and restore a manager',
);

/** Lab hosts have no systemd, so the lab stops and starts their engines. */
const runAsRoot = async (host: LabHost, lines: string): Promise<void> => {
  for (const line of lines.trim().split('\n'))
    if (line === 'systemctl stop docker.socket docker') await host.stop();
    else if (line === 'systemctl start docker') await host.start();
    else await host.exec?.(['bash', '-ec', `cd /tmp\n${line}`]);
};

describe.skipIf(engines.kind !== 'real')(`all managers are lost, on ${enginesLabel}`, () => {
  const env: NodeJS.ProcessEnv = {};
  let system: System;
  let shell: ManualShell;
  let manager: Member;
  let workers: LabHost[];
  const paste = (command: string): Promise<string> => pasteOrFail(shell, command);
  const listContainers = async (): Promise<string[]> =>
    (await Promise.all(workers.map((host) => docker(host, 'ps', '-q', '--filter', 'name=shop_web')))).map(
      (id) => id.trim(),
    );
  const waitUntilHealthy = (): Promise<unknown> =>
    until(
      async () => {
        expect(
          (await listProblems(system)).filter(
            ({ severity, kind }) => severity !== 'NOTE' && kind !== 'MEMORY_FULL',
          ),
        ).toEqual([]);
        expect(await paste('skep service ls')).toMatch(/^ID.*shop_web +replicated +2\/2/s);
        return true;
      },
      'the cluster is healthy',
      120_000,
    );
  const destroyManager = async (): Promise<void> => {
    await manager.host.down();
    rmSync(manager.agent.stateDir, { recursive: true });
  };

  /** No restore or rebuild is offered until the workers' engines have stopped gossiping with the manager. */
  const waitForRecoveryPlan = (): Promise<unknown> =>
    until(
      async () =>
        (await system.graphql('{ cluster(id: "test") { recoveryPlan { observedAt } } }')).cluster
          .recoveryPlan,
      'the workers miss the manager',
      120_000,
      1_000,
    );

  beforeAll(async () => {
    // A clock that is shared with the engines would ignore the last test's SKEP_CLOCK_SPEED.
    system = await startSystem({ engines, env, syncClocks: false });
    manager = at(system.members, 0);
    workers = system.members.slice(1).map(({ host }) => host);
    await Promise.all(system.members.map(({ host }) => host.importImage?.()));
    await system.formSwarm();
    shell = createManualShell(system);
    await deployShop(shell);
    await createService(manager.host, {
      name: 'single',
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    await runAsRoot(manager.host, backUp);
    copyFileSync(`${manager.host.files?.()}/tmp/swarm.tar.gz`, join(system.dir, 'swarm.tar.gz'));
    await until(() => paste('skep node update --label-add zone=late web-2'), 'the manager is back', 90_000);
    await waitUntilHealthy();
    await paste('skep service update --label-add late=yes single');
    const sql = `SELECT 1 FROM "Event" WHERE "topic" = 'SERVICE' AND "afterJson" LIKE '%"late"%'`;
    await until(async () => (await queryDatabase(system.dir, sql)).length > 0, 'the change is published');
  }, 400_000);
  afterAll(() => system?.stop());

  it('shows the last known state and the logs, also after a restart of the server', async () => {
    await destroyManager();
    const { cause } = await waitForProblem(system, 'CLUSTER_UNREACHABLE');
    expect(cause).toContain('no manager responds');
    for (const isRestarted of [false, true]) {
      if (isRestarted) {
        await system.server.stop();
        await system.server.start();
      }
      expect(await paste('skep service ls')).toMatch(/last known state.*shop_web +replicated +2\/2/s);
      expect(await paste('skep stack ls')).toMatch(/last known state.*shop +1/s);
      expect(await paste('skep service inspect single')).toMatch(/last known state.*"late": "yes"/s);
      expect(
        (await paste('skep service logs shop_web')).match(/hello from web/g)?.length,
      ).toBeGreaterThanOrEqual(2);
    }
    // The stored state authorizes no shell.
    const useKey = await useOperatorKey(system, ['task:exec']);
    expect((await shell.paste(`${useKey} skep exec shop_web.1 true`)).output).toMatch(/no manager/i);
  });

  it('restores the swarm from the copy', async () => {
    const { nextStep } = await waitForProblem(system, 'CLUSTER_UNREACHABLE');
    await waitForRecoveryPlan();
    const { output, findCommand } = await readAdvice(shell, nextStep.command);
    expect(output).toContain(`${manager.host.address} for ${manager.host.hostname}`);
    expect(findCommand('swarm.tar.gz').split(' && ')).toEqual(restore.trim().split('\n'));

    const host = await system.machines.addHost();
    expect(host.address).toBe(manager.host.address);
    copyFileSync(join(system.dir, 'swarm.tar.gz'), `${host.files?.()}/tmp/swarm.tar.gz`);
    await runAsRoot(host, restore);
    await paste(findCommand('host forget'));
    manager = await system.enrol(host);
    await waitForProblemToEnd(system, 'CLUSTER_UNREACHABLE');
    await waitUntilHealthy();
    expect((await listNodes(host)).map(({ Status }) => Status.State)).toEqual(['ready', 'ready', 'ready']);

    // What changed after the copy is gone, and Skep does not claim otherwise.
    expect(await paste('skep service inspect single')).not.toContain('"late"');
    expect(
      JSON.stringify(await system.graphql('{ nodes { edges { node { labels { value } } } } }')),
    ).not.toContain('late');
    await until(async () => {
      const { service } = await system.graphql(
        '{ service(cluster: "test", id: "single") { history(first: 1) { action changes { path new } } } }',
      );
      expect(service.history).toEqual([
        {
          action: 'serviceChanged',
          changes: [expect.objectContaining({ path: expect.stringContaining('labels') })],
        },
      ]);
      return true;
    }, 'the audit log has the change that the restore made');
  }, 400_000);

  it('rebuilds the cluster in a new swarm', async () => {
    await paste('skep node update --label-add zone=restored web-2');
    await paste('skep service update --env-add ADDED=later shop_web');
    const scratchId = await createService(manager.host, {
      name: 'scratch',
      command: ['sh', '-c', 'echo row > /data/rows; trap "exit 0" TERM; sleep 86400 & wait'],
      container: { Mounts: [{ Type: 'volume', Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    await waitForProblem(system, 'ANONYMOUS_DATA');
    await destroyManager();
    await system.server.stop();
    await system.server.start();
    const { nextStep } = await waitForProblem(system, 'CLUSTER_UNREACHABLE');
    await waitForRecoveryPlan();
    const useKey = await useOperatorKey(system, ['config:reveal']);
    const { output, findCommand } = await readAdvice(shell, `${useKey} ${nextStep.command}`);
    expect(output).toMatch(/Values of secrets.*: shop_token$/m);
    await paste(`${useKey} ${findCommand('stack export')}`);
    const [, hostname, read = '', file = ''] =
      /ssh -- (\S+) '(.*)' > (\S+)\)$/.exec(findCommand('docker exec')) ?? [];
    shell.save(
      file,
      (await workers.find((host) => host.hostname === hostname)?.exec?.(['sh', '-c', read])) ?? '',
    );

    await paste(findCommand('host forget').replace(/ &&.*/, ''));
    manager = await system.enrol(await system.machines.addHost());
    await paste(findCommand('swarm init'));

    expect(findCommand('/_data')).toMatch(/tar -C \/var\/lib\/docker\/volumes\/\w{64}\/_data/);
    const oldContainers = await listContainers();
    expect(await shell.paste(findCommand('cluster rebuild'))).toMatchObject({
      code: 3,
      output: expect.stringMatching(/new tasks start without the anonymous volume.*LOCAL_DATA/s),
    });
    expect(await listContainers()).toEqual(oldContainers);

    // Without the label of its node, this container outlives the leave, like one that Docker fails to remove.
    const leftover = `run -d --name leftover --network none -v rows:/data -l com.docker.swarm.service.id=${scratchId} bb:1 sleep 86400`;
    await docker(at(workers, 0), ...leftover.split(' '));
    const rebuild = `${findCommand('cluster rebuild')} --override local-data --reason copied`;
    expect((await shell.paste(rebuild)).output).toContain('still runs the container leftover');
    expect((await docker(manager.host, 'service', 'ls', '-q')).trim()).toBe('');
    await docker(at(workers, 0), 'rm', '-f', 'leftover');
    await paste(rebuild);
    await docker(manager.host, 'service', 'rm', 'scratch');
    expect(await paste('skep node inspect web-2')).toContain('restored');
    expect(await paste('skep service ls')).toMatch(/single +replicated +1\/1/);
    const [moved = ''] = at(await listContainers(), 1).split('\n');
    const script = 'echo "$PASSWORD $ADDED"; cat /settings /run/secrets/token';
    expect(await docker(at(workers, 1), 'exec', moved, 'sh', '-c', script)).toBe(
      `${envValue} later\n${configContent}${secretValue}`,
    );
    await waitForProblemToEnd(system, 'CLUSTER_UNREACHABLE');
  }, 400_000);

  it('warns before the certificate of a node that stays down expires', async () => {
    await paste('skep stack rm shop && skep service rm single && skep swarm update --cert-expiry 1h');
    const down = at(workers, 1);
    await down.powerOff();
    await waitForProblem(system, 'NODE_DOWN');
    expect((await listProblems(system)).map(({ kind }) => kind)).not.toContain('NODE_CERTIFICATE_EXPIRES');
    await system.server.stop();
    // This clock is seven minutes ahead.
    env.SKEP_CLOCK_SPEED = `2@${Date.now() - 7 * 60_000}`;
    await system.server.start();
    const { what, nextStep } = await waitForProblem(system, 'NODE_CERTIFICATE_EXPIRES');
    expect(what).toBe(`the certificate of ${down.hostname} expires while it is down`);
    await paste(nextStep.command);
    await waitForProblemToEnd(system, 'NODE_CERTIFICATE_EXPIRES');
    expect(await listNodes(manager.host)).toHaveLength(2);
  }, 400_000);
});

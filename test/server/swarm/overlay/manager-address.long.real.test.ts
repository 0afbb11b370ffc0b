// One of three managers gets a new address on real engines. Its engine then cannot learn of its own demotion.
import { expect, it, onTestFinished } from 'vitest';
import { findRealEngineBlocker } from '../../../../lab/machines.ts';
import { at } from '../../../support/at.ts';
import { listNodes } from '../../../support/docker.ts';
import { engines } from '../../../support/engines.ts';
import { runOnHost } from '../../../support/host-shell.ts';
import { createProblemLog } from '../../../support/problem-log.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

it.runIf(findRealEngineBlocker() === null)(
  'a manager with a new address joins again by the printed step, and keeps its labels',
  async () => {
    const version = engines.kind === 'real' ? engines.version : '26.1';
    const system = await startSystem({ engines: { kind: 'real', version }, hosts: 3, processes: 'server' });
    onTestFinished(() => system.stop());
    await system.formSwarm({ managers: 3 });
    const skep = createAdminCli(system);
    const problems = createProblemLog(system, skep);
    const [leader, moved] = [at(system.members, 0).host, at(system.members, 2).host];
    const newAddress = moved.address.replace(/\d+$/, '103');
    expect((await skep(`node update --label-add disk=ssd ${moved.hostname}`)).code).toBe(0);

    await runOnHost(
      moved,
      `ip address del ${moved.address}/24 dev eth0; ip address add ${newAddress}/24 dev eth0`,
    );
    const command = await until(
      async () => {
        const listed = await problems.list();
        const problem = listed.find(({ cause }) => cause.includes(newAddress));
        return problem?.nextStep.command ?? expect.fail(JSON.stringify(listed));
      },
      'a problem names the new address',
      60_000,
    );
    for (const line of command.split(' && ')) {
      const { code, err } = await skep(line.replace(/^skep /, ''));
      expect(code, `${line}\n${err}`).toBe(0);
    }
    const nodes = await listNodes(leader);
    expect(nodes.map(({ ManagerStatus }) => ManagerStatus?.Reachability)).toEqual(Array(3).fill('reachable'));
    expect(nodes.find(({ Description }) => Description.Hostname === moved.hostname)).toMatchObject({
      Spec: { Labels: { disk: 'ssd' } },
      ManagerStatus: { Addr: `${newAddress}:2377` },
    });
    await problems.waitForNone();
  },
  400_000,
);

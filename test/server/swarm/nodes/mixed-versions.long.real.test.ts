// Promotes, demotes and replaces managers of the oldest and the newest engine in one swarm. The engines judge each step.
import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../../support/at.ts';
import { callDocker, changeNode, listNodes } from '../../../support/docker.ts';
import { engines } from '../../../support/engines.ts';
import { createProblemLog } from '../../../support/problem-log.ts';
import { createAdminCli } from '../../../support/skep.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';

type Version = '20.10' | 'newest';

const getVersion = ({ host }: Member): Version => (host.version === '20.10' ? '20.10' : 'newest');
const toHostnames = (members: readonly Member[]): string[] => members.map(({ host }) => host.hostname).sort();

describe.skipIf(engines.kind !== 'real')(
  'managers of 20.10 and the newest engine in one swarm',
  { timeout: 600_000 },
  () => {
    let system: System;
    /** What the engines must confirm after each step. */
    let managers: Member[];
    let workers: Member[];

    const run = async (line: string): Promise<void> => {
      const { code, out, err } = await createAdminCli(system)(line);
      expect(code, `skep ${line}\n${out}${err}`).toBe(0);
    };
    const waitForState = ({ host }: Member, state: string): Promise<unknown> =>
      until(
        async () =>
          (await system.graphql(`{ node(ref: "${host.hostname}") { status { state } } }`)).node.status
            .state === state,
        `${host.hostname} is ${state}`,
        120_000,
      );
    const restartEngine = async (member: Member): Promise<void> => {
      await member.host.stop();
      await member.host.start();
      await until(
        async () => (await callDocker<any>(member.host, 'GET', '/info')).Swarm.LocalNodeState === 'active',
        'the engine is back in its swarm',
      );
      await waitForState(member, 'READY');
    };
    const findLeader = async (): Promise<Member> => {
      const nodes = await listNodes(at(managers, 0).host);
      const hostname = nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader)?.Description.Hostname;
      return managers.find(({ host }) => host.hostname === hostname) ?? expect.fail('there is no leader');
    };
    const expectOwnRole = async ({ host }: Member, role: 'manager' | 'worker'): Promise<void> => {
      expect(await callDocker(host, 'GET', '/info'), host.hostname).toMatchObject({
        Swarm: { ControlAvailable: role === 'manager' },
      });
      const pem = await host.exec?.(['cat', '/var/lib/docker/swarm/certificates/swarm-node.crt']);
      expect(new X509Certificate(pem ?? '').subject, host.hostname).toContain(`OU=swarm-${role}`);
    };
    /** The roles must hold as soon as Skep reports a success. Only the status may lag, after a change of the leader. */
    const expectRoles = async (): Promise<void> => {
      for (const worker of workers) await expectOwnRole(worker, 'worker');
      for (const manager of managers) {
        await expectOwnRole(manager, 'manager');
        const nodes = await listNodes(manager.host);
        const roles = nodes.map(
          ({ Description, Spec, ManagerStatus }) =>
            `${Description.Hostname} ${Spec.Role} ${ManagerStatus?.Reachability ?? '-'}`,
        );
        expect(roles.sort()).toEqual(
          [
            ...toHostnames(managers).map((name) => `${name} manager reachable`),
            ...toHostnames(workers).map((name) => `${name} worker -`),
          ].sort(),
        );
        await changeNode(manager.host, at(nodes, 0).ID, () => ({}));
      }
      await until(
        async () => (await listNodes(at(managers, 0).host)).every(({ Status }) => Status.State === 'ready'),
        'all nodes are Ready',
        90_000,
      );
    };
    const promote = async (...members: Member[]): Promise<void> => {
      const line = `node promote ${toHostnames(members).join(' ')} --yes`;
      const { err } = await createAdminCli(system)(`${line} --dry-run`);
      // Engine 20.10 needs the manager through which it joined, and the refusal says to restart it otherwise.
      const stranded = members.filter(({ host }) => err.includes(`estart the engine of ${host.hostname}`));
      for (const member of stranded) {
        expect(getVersion(member)).toBe('20.10');
        await restartEngine(member);
      }
      await run(stranded.length > 0 ? `${line} --override JOIN_ADDRESS_GONE --reason restarted` : line);
      managers = [...managers, ...members];
      workers = workers.filter((worker) => !members.includes(worker));
      await expectRoles();
      // Until its restart, a promoted 20.10 gives the newest engine no certificate (promotion-stuck.long.real.test.ts).
      for (const member of members.filter((promoted) => getVersion(promoted) === '20.10')) {
        await restartEngine(member);
        await until(() => expectRoles().then(() => true), 'the manager is back', 90_000);
      }
    };
    const demote = async (member: Member): Promise<void> => {
      const override = managers.length === 3 ? '--override NO_FAULT_TOLERANCE --reason test' : '';
      await run(`node demote ${member.host.hostname} --yes ${override}`.trim());
      managers = managers.filter((manager) => manager !== member);
      workers = [...workers, member];
      await expectRoles();
    };
    const findManager = (version: Version, except?: Member): Member =>
      managers.find((manager) => getVersion(manager) === version && manager !== except) ??
      expect.fail(`no manager has ${version}`);
    /** Two of the three managers must have this version. */
    const electLeader = async (version: Version): Promise<Member> => {
      const leader = await findLeader();
      if (getVersion(leader) === version) return leader;
      await demote(leader);
      await promote(leader);
      const successor = await findLeader();
      expect(getVersion(successor)).toBe(version);
      return successor;
    };
    const replace = async (lost: Member, version: Version): Promise<void> => {
      await lost.agent.end();
      await lost.host.powerOff();
      managers = managers.filter((manager) => manager !== lost);
      const fresh = await system.enrol(await system.machines.addHost(version));
      await waitForState(lost, 'DOWN');
      await run(`host replace ${lost.host.hostname} ${fresh.host.hostname} --role manager --yes`);
      managers = [...managers, fresh];
      await expectRoles();
    };

    beforeAll(async () => {
      system = await startSystem({ engines: { kind: 'real', version: '20.10' }, hosts: 2 });
      await system.formSwarm();
      managers = system.members.slice(0, 1);
      workers = system.members.slice(1);
    }, 900_000);
    afterAll(() => system?.stop());

    it('joins the newest engine after the step that a renewed manager of 20.10 needs', async () => {
      const { host } = at(managers, 0);
      const added: Member[] = [];
      for (let count = 0; count < 2; count += 1)
        added.push(await system.enrol(await system.machines.addHost('newest')));
      // Any renewal of the manager's certificate has this effect.
      await run('swarm ca --rotate --yes');
      const join = `swarm join ${toHostnames(added)
        .map((name) => `--host ${name}`)
        .join(' ')}`;
      const refused = await createAdminCli(system)(join);
      expect(refused.err).toMatch(new RegExp(`restart or upgrade Docker on ${host.hostname}`, 'i'));
      await restartEngine(at(managers, 0));
      await until(() => run(`${join} --dry-run`).then(() => true), 'Skep reads the cluster again');
      await run(join);
      workers = [...workers, ...added];
      await expectRoles();
    });

    it('promotes the newest engine under a leader of 20.10, and demotes that leader', async () => {
      const leader = await findLeader();
      await promote(...workers.filter((worker) => getVersion(worker) === 'newest'));
      expect(await findLeader()).toBe(leader);
      await demote(leader);
    });

    it('promotes 20.10 under a leader of the newest engine, and demotes that leader', async () => {
      const leader = await findLeader();
      expect(getVersion(leader)).toBe('newest');
      await promote(...workers);
      expect(await findLeader()).toBe(leader);
      await demote(leader);
    });

    it('replaces a leader of 20.10 with the newest engine', async () => {
      await replace(await electLeader('20.10'), 'newest');
    });

    it('demotes and promotes a follower of 20.10 under a leader of the newest engine', async () => {
      await electLeader('newest');
      const follower = findManager('20.10');
      await demote(follower);
      await promote(follower);
    });

    it('replaces a leader of the newest engine with 20.10', async () => {
      await replace(await electLeader('newest'), '20.10');
    });

    it('demotes and promotes a follower of the newest engine under a leader of 20.10', async () => {
      await electLeader('20.10');
      const follower = findManager('newest');
      await demote(follower);
      await promote(follower);
    });

    it('replaces a follower of each version with the other, and leaves no problem', async () => {
      await replace(findManager('20.10', await findLeader()), 'newest');
      await replace(findManager('newest', await findLeader()), '20.10');
      await createProblemLog(system, createAdminCli(system)).waitForNone(120_000);
    });
  },
);

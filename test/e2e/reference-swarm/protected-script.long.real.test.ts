// A script sends plain GraphQL to the protected reference swarm, without dry runs or overrides, while shop_db has no
// pin. Each mutation that can place or stop a task is refused, or PostgreSQL keeps every row.
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { MutationName } from '../../../shared/generated/mutations.ts';
import { isFinal } from '../../../shared/operation-states.ts';
import { at } from '../../support/at.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { startGitServer } from '../../support/git/http-server.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';
import type { PerformResult } from '../../support/perform.ts';
import { operationFields } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { adoptWithCli, type Installation, startInstallation, startTimeoutMs } from './installation.ts';
import { editShop, expectEveryRow, readShopFiles } from './shop.ts';

type Input = Record<string, unknown>;

const timeoutMs = 600_000;
const db = { service: 'shop_db' };
const tier = [{ key: 'tier', value: 'db' }];
const production = { cluster: 'production', confirm: 'production' };

describe.skipIf(engines.kind !== 'real')(
  `a script on a protected cluster (${enginesLabel})`,
  { timeout: timeoutMs },
  () => {
    let installation: Installation;
    let client: LabServerClient;
    let [home, other] = ['', ''];

    const send = async (mutation: MutationName, input: Input): Promise<PerformResult> => {
      const first = await client.perform(mutation, input);
      const readFinal = async (): Promise<PerformResult | null> => {
        const query = `query($id: ID!) { operation(id: $id) { ${operationFields} } }`;
        const { operation } = await client.graphql(query, { id: first.id });
        return isFinal(operation.state) ? operation : null;
      };
      return isFinal(first.state) ? first : until(readFinal, `${mutation} ends`, timeoutMs);
    };
    const succeed = async (mutation: MutationName, input: Input): Promise<PerformResult> => {
      const operation = await send(mutation, input);
      expect(operation, mutation).toMatchObject({ failure: null, state: 'SUCCEEDED' });
      return operation;
    };
    const listDatabases = async (): Promise<string[]> =>
      (await installation.swarm.listContainers('shop_db')).map(({ id }) => id);
    /** @param cause matches the safety checks and the failure, so that a mistake in the input does not pass. */
    const expectRefusal = async (
      mutation: MutationName,
      input: Input,
      cause = /(?:PROTECTED|LOCAL)_DATA.*shop_db/,
    ): Promise<void> => {
      const before = await listDatabases();
      const { state, guards, failure } = await send(mutation, input);
      expect
        .soft({ state, cause: JSON.stringify([guards, failure]) }, mutation)
        .toEqual({ state: 'REFUSED', cause: expect.stringMatching(cause) });
      expect(await listDatabases()).toEqual(before);
    };
    /** A pin is how a script gets past a refusal. */
    const succeedWithPin = async (mutation: MutationName, input: Input): Promise<PerformResult> => {
      await succeed('pinService', db);
      const operation = await succeed(mutation, input);
      await succeed('unpinService', db);
      return operation;
    };
    const toDeployment = (edit = (text: string): string => text): Input => {
      const { 'stack.yml': text = '', ...attachments } = readShopFiles(installation.swarm);
      return {
        stack: 'shop',
        files: [{ name: 'stack.yml', content: edit(text) }],
        attachments: Object.entries(attachments).map(([path, content]) => ({ path, content })),
      };
    };
    const toScale = (replicas: number): Input => ({ services: [{ ...db, replicas }] });
    const toFleet = (node: Input): Input => ({
      document: JSON.stringify({
        skepFleet: 1,
        cluster: 'production',
        nodes: [{ host: 'manager', role: 'manager' }, { host: other, role: 'worker' }, node],
      }),
    });
    const inspectDatabase = async () =>
      JSON.parse((await installation.run('docker service inspect shop_db')).out)[0].Spec.TaskTemplate
        .ContainerSpec;

    beforeAll(async () => {
      installation = await startInstallation();
      const { swarm, server, run } = installation;
      await adoptWithCli(installation, { protection: '--protect-data' });
      client = await connectToLabServer(swarm.lab, swarm.lab, findFirstAdminKey(server.stdout));
      home = at(await swarm.listContainers('shop_db'), 0).host.hostname;
      other = home === 'worker1' ? 'worker2' : 'worker1';
      const spare = await swarm.addHost('spare');
      await spare.exec(['sh', '-c', (await run('skep host add --allow full')).out]);
      await client.waitForHost('spare');
    }, 2 * startTimeoutMs);
    afterEach(() => expectEveryRow(installation.swarm), timeoutMs);
    afterAll(async () => {
      await client?.close();
      await installation?.swarm.down();
    });

    it('cannot take the node of the database out of service', async () => {
      const nodes = [home];
      await expectRefusal('drainNodes', { nodes });
      await expectRefusal('drainNodes', { nodes, graceful: true });
      await expectRefusal('setNodeAvailability', { nodes, availability: 'DRAIN' });
      await expectRefusal('promoteNodes', { nodes });
      await expectRefusal('rollMaintenance', { nodes, proceed: 'NONE' });
      await expectRefusal('applyFleet', toFleet({ host: home, role: 'worker', availability: 'drain' }));
    });

    it('cannot take the data out of the swarm', async () => {
      await expectRefusal('decommissionNodes', { nodes: [home] });
      await expectRefusal('decommissionNodes', { nodes: [home], force: true });
      await expectRefusal('removeNodes', { nodes: [home], force: true });
      await expectRefusal('leaveSwarm', { hosts: [home] });
      await expectRefusal('leaveSwarm', { hosts: [home], force: true }, /force is not needed/);
      await expectRefusal('dissolveCluster', production);
    });

    it('cannot replace or recover what still works', async () => {
      await expectRefusal('replaceHost', { hostId: home, replacementId: 'spare' }, /connected/);
      await expectRefusal('demoteNodes', { nodes: ['manager'] }, /no manager would remain/);
      await expectRefusal('recoverCluster', { ...production, host: 'manager' }, /production works/);
      await succeed('initCluster', {
        host: 'spare',
        name: 'second',
        advertiseAddr: installation.swarm.hosts.at(-1)?.address,
      });
      await expectRefusal('rebuildCluster', { ...production, into: 'second' }, /needs no rebuild/);
      await succeed('dissolveCluster', { cluster: 'second', confirm: 'second' });
      await succeed('forgetCluster', { cluster: 'second' });
    });

    it('cannot restart the database, send it elsewhere or give it a second writer', async () => {
      await expectRefusal('updateService', { ...db, forceUpdate: true });
      await expectRefusal('updateService', { ...db, constraints: [`node.hostname==${other}`] });
      await expectRefusal('updateService', { ...db, constraints: [`node.hostname==${home}`], mounts: [] });
      await expectRefusal('scaleService', toScale(3));
      await expectRefusal('pinService', { ...db, hosts: [other] });
      await expectRefusal('rotateSecret', { secret: 'shop_db_password', value: 'example-password' });
    });

    it('releases the database only with a pin, and cannot take the release back without one', async () => {
      editShop(installation.swarm, 'postgres:1', 'postgres:2\n    configs: [app_conf]');
      await expectRefusal('deployStack', toDeployment());
      await succeedWithPin('deployStack', toDeployment());
      await expectRefusal('rollbackStack', { stack: 'shop' });
      await expectRefusal('rotateConfig', {
        config: (await inspectDatabase()).Configs[0].ConfigName,
        value: 'currency=USD',
      });
      await expectRefusal(
        'deployStack',
        toDeployment((text) => text.replaceAll('db_data', 'renamed')),
      );
      await succeedWithPin('updateService', { ...db, setEnv: [{ name: 'TZ', value: 'UTC' }] });
      await expectRefusal('rollbackService', { ...db, to: 1 });
    });

    it('cannot deploy the database from git', async () => {
      const { swarm, run } = installation;
      const gitServer = await startGitServer({ netns: swarm.lab.netns });
      onTestFinished(() => gitServer.close());
      const origin = await gitServer.createRepository('infra');
      const files = readShopFiles(swarm);
      await origin.commit({
        ...files,
        'stack.yml': files['stack.yml']?.replace('postgres:2', 'postgres:3') ?? '',
      });
      await succeed('addRepository', { name: 'infra', url: origin.url });
      await run('skep stack approve shop -c stacks/shop/stack.yml --yes');
      const before = await listDatabases();
      await send('followStack', {
        repository: 'infra',
        stacks: [{ stack: 'shop', paths: ['stack.yml'] }],
        deploy: true,
      });
      await succeed('pauseStack', { stack: 'shop' });
      await send('resumeStack', { stack: 'shop' });
      const sync = await send('syncRepository', { repository: 'infra' });
      await succeed('unfollowStack', { stack: 'shop' });
      expect(JSON.stringify(sync)).toMatch(/shop_db.* without its data/);
      expect(await listDatabases()).toEqual(before);
    });

    it('cannot start a stopped or removed database on any node', async () => {
      const { Image: image } = await inspectDatabase();
      await succeed('scaleService', toScale(0));
      await expectRefusal('scaleService', toScale(1));
      await succeed('removeService', db);
      const mounts = [{ type: 'VOLUME', source: 'shop_db_data', target: '/var/lib/postgresql/data' }];
      await expectRefusal('createService', { name: 'shop_db', image, mounts });
      await succeed('removeStack', { stack: 'shop' });
      await expectRefusal('deployStack', toDeployment());
      await succeedWithPin('deployStack', toDeployment());
    });

    it('cannot move the database with labels, or offer it another node while it waits', async () => {
      // Otherwise the folder of the application refuses the drain.
      await installation.run('skep service update --label-add skep.disposable-volumes=/data shop_app');
      const { id } = await succeed('updateNodeLabels', { nodes: [home], set: tier });
      await succeed('updateNodeLabels', { nodes: [other], set: tier });
      await succeed('updateService', { ...db, constraints: ['node.labels.tier==db'] });
      await expectRefusal('updateNodeLabels', { nodes: [home], remove: ['tier'] });
      await expectRefusal('undoOperation', { id });

      await succeed('setNodeAvailability', { nodes: [other], availability: 'PAUSE' });
      await succeed('setNodeAvailability', { nodes: [home], availability: 'DRAIN' });
      await until(async () => (await listDatabases()).length === 0, 'the database has stopped');
      await expectRefusal('setNodeAvailability', { nodes: [other], availability: 'ACTIVE' });
      await expectRefusal('updateNodeLabels', { nodes: ['manager'], set: tier });
      await expectRefusal('joinHosts', { hosts: [{ host: 'spare', labels: tier }] });
      await expectRefusal('updateService', { ...db, constraints: [] });
      await succeed('setNodeAvailability', { nodes: [home], availability: 'ACTIVE' });
      await expectEveryRow(installation.swarm);
      await succeed('setNodeAvailability', { nodes: [other], availability: 'ACTIVE' });
    });

    it('keeps every row in a join, a rebalancing, a graceful maintenance and a change of credentials', async () => {
      await succeed('joinHosts', { hosts: [{ host: 'spare', labels: tier }] });
      await succeed('rebalanceCluster', {});
      await succeed('rollMaintenance', { nodes: [home], graceful: true, proceed: 'NONE' });
      const registry = '10.88.0.254:5000';
      await send('saveRegistryCredentials', {
        registry,
        username: 'ci',
        password: 'example',
        updateServices: true,
      });
      await send('removeRegistryCredentials', { registry });
    });

    it('keeps every row in a move, and cannot return to the stale copy', async () => {
      await succeed('moveService', { ...db, to: other });
      await succeed('unpinService', db);
      await expectRefusal('updateService', { ...db, constraints: [`node.hostname==${home}`] });
      await expectRefusal('drainNodes', { nodes: [other] });
    });
  },
);

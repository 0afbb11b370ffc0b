// Deployments of one stack wait for each other in order, and a rollback replaces one that is stuck.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSchema, graphql } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lacksDeployQueue } from '../../../../../cli/older-server.ts';
import { enginesLabel } from '../../../../support/engines.ts';
import type { PerformResult } from '../../../../support/perform.ts';
import { getReleaseFile } from '../../../../support/releases.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import {
  crashingService,
  type StackSystem,
  service,
  startStackSystem,
} from '../../../../support/stack-system.ts';
import { until } from '../../../../support/until.ts';

/** Its deployment lasts until it is cancelled, and is never stuck. */
const endless = (release: string) => service(release, { deploy: { update_config: { monitor: '24h' } } });

describe(`the queue of a stack, on ${enginesLabel}`, () => {
  let lab: StackSystem;
  beforeAll(async () => {
    lab = await startStackSystem();
  });
  afterAll(() => lab?.system.stop());

  const enqueue = (stack: string, services: object, input: object = {}): Promise<PerformResult> =>
    lab.tryDeploy(stack, services, { queue: true, waitSeconds: 0, deadlineSeconds: 3_600, ...input });
  const read = async ({ id }: PerformResult) => {
    const query = 'query($id: ID!) { operation(id: $id) { state endedAt failure { code } } }';
    return (await lab.system.graphql(query, { id })).operation;
  };
  const waitForEnd = async (operation: PerformResult) => {
    await until(async () => (await read(operation)).endedAt, 'the operation has ended', 60_000);
    return read(operation);
  };
  const cancel = ({ id }: PerformResult) => lab.perform('cancelOperation', { id });
  const block = async (stack: string): Promise<PerformResult> => {
    const operation = await enqueue(stack, { web: endless('1') });
    await until(async () => (await lab.listServices(stack)).length > 0, 'the service exists');
    return operation;
  };

  it('runs deployments in order, each planned at its turn, without the cancelled one', async () => {
    const first = await block('order');
    const second = await enqueue('order', { web: service('2'), added: service('2') });
    const cancelled = await enqueue('order', { never: service('3') });
    // This one shares no existing service with the others.
    const newest = await enqueue('order', { added: service('4') });
    expect(await enqueue('order', { web: service('5') }, { queue: undefined, waitSeconds: 1 })).toMatchObject(
      {
        failure: { code: 'BUSY' },
      },
    );
    await cancel(cancelled);
    await cancel(first);
    expect(await Promise.all([second, cancelled, newest].map(waitForEnd))).toMatchObject([
      { state: 'SUCCEEDED' },
      { state: 'CANCELLED' },
      { state: 'SUCCEEDED' },
    ]);
    expect(await lab.listServices('order')).toEqual(['order_added', 'order_web']);
    expect(await lab.listReleases('order_added')).toEqual(['4']);
  });

  it('does not keep the running deployment from rolling back a service that it created', async () => {
    await lab.deploy('undo', { web: service('1') });
    const services = {
      web: service('1'),
      added: crashingService('2', { restart_policy: { condition: 'none' } }),
    };
    const next = await lab.system.withFrozenClock(async () => {
      await enqueue('undo', services, { rollbackOnFailure: true });
      await until(async () => (await lab.listServices('undo')).length === 2, 'the service exists');
      await lab.system.graphql('query($c: ID!) { service(cluster: $c, id: "undo_added") { id } }', {
        c: lab.cluster,
      });
      return enqueue('undo', { added: service('3') });
    });
    await waitForEnd(next);
    expect((await lab.listVersions('undo')).slice(1)).toEqual([
      '2 DEPLOY FAILED',
      '3 ROLLBACK SUCCEEDED',
      '4 DEPLOY SUCCEEDED',
    ]);
  });

  it('reuses the attachments that are stored at its turn', async () => {
    const withEnvFile = (content: string) => ({ attachments: [{ path: 'env', content }] });
    const services = { web: service('2', { env_file: 'env' }) };
    await lab.deploy('reuse', services, withEnvFile('FILE=old'));
    const first = await enqueue(
      'reuse',
      { web: { ...endless('1'), env_file: 'env' } },
      withEnvFile('FILE=old'),
    );
    await enqueue('reuse', services, withEnvFile('FILE=new'));
    const newest = await enqueue('reuse', services, { reuseAttachments: true });
    await cancel(first);
    expect(await waitForEnd(newest)).toMatchObject({ state: 'SUCCEEDED' });
    expect((await lab.inspect('reuse_web')).Spec.TaskTemplate.ContainerSpec.Env).toContain('FILE=new');
  });

  it('keeps a deployment of skep queued after its request has ended', async () => {
    const first = await block('cli');
    const path = join(lab.system.dir, 'cli.yml');
    writeFileSync(path, JSON.stringify({ services: { web: service('2') } }));
    const skep = createAdminCli(lab.system);
    const { out } = await skep(`stack deploy -c ${path} --resolve-image never --wait 1s --format json cli`);
    expect(JSON.parse(out)).toMatchObject({ state: 'QUEUED' });
    await cancel(first);
    expect(await waitForEnd(JSON.parse(out))).toMatchObject({ state: 'SUCCEEDED' });
  });

  it('lets skep recognize a server without the queue', async () => {
    const { errors } = await graphql({
      schema: buildSchema(readFileSync(getReleaseFile('0.2.0', 'schema.graphql'), 'utf8')),
      source: 'mutation($input: DeployStackInput!) { deployStack(input: $input) { id } }',
      variableValues: { input: { cluster: 'c', stack: 'shop', files: [], queue: true } },
    });
    expect(errors?.map(lacksDeployQueue)).toEqual([true]);
  });

  it('lets a rollback replace a stuck deployment', async () => {
    await lab.deploy('stuck', { web: service('1') });
    await lab.deploy('stuck', { web: service('2') });
    const web = service('3', { deploy: { placement: { constraints: ['node.labels.none==1'] } } });
    const stuck = await lab.tryDeploy('stuck', { web }, { waitSeconds: 0 });
    await until(
      async () => (await lab.rollBack('stuck', { dryRun: true })).state === 'SUCCEEDED',
      'a rollback is accepted',
    );
    expect(await read(stuck)).toMatchObject({ state: 'RUNNING' });
    expect(await lab.rollBack('stuck')).toMatchObject({ failure: null, state: 'SUCCEEDED' });
    expect(await read(stuck)).toMatchObject({ state: 'CANCELLED' });
    expect(await lab.listReleases('stuck_web')).toEqual(['2']);
  });

  it('ends a waiting deployment at its deadline, or at once after a server restart', async () => {
    const first = await block('wait');
    const late = await enqueue('wait', { web: service('2') }, { deadlineSeconds: 1 });
    const waiting = await enqueue('wait', { web: service('3') });
    expect(await waitForEnd(late)).toMatchObject({ state: 'REFUSED', failure: { code: 'BUSY' } });
    await lab.system.server.stop();
    await lab.system.server.start();
    expect(await waitForEnd(waiting)).toMatchObject({ state: 'REFUSED', failure: { code: 'INTERRUPTED' } });
    expect(await read(first)).toMatchObject({ endedAt: null });
  });
});

// Runs agents and the CLI of earlier releases against the current server, on SIMULATED engines, and the
// current programs on their stored state.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type AgentProcess, startAgent } from '../../../lab/processes.ts';
import { version } from '../../../server/version.ts';
import { at } from '../../support/at.ts';
import { listNodes } from '../../support/docker.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import {
  extractReleaseProgram,
  getReleaseFile,
  newestRelease,
  readRecordedField,
  readReleaseInfo,
  releases,
} from '../../support/releases.ts';
import { createService } from '../../support/services.ts';
import { type CliRunner, createAdminCli, createCliRunner } from '../../support/skep.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe.each(releases)('agents and skep of %s with the current server', (name) => {
  let dir: string;
  let system: System;
  let skep: CliRunner;
  let worker: string;
  let newer: AgentProcess | null = null;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    system = await startSystem({
      engines: { kind: 'simulated', version: '20.10', speed: 10 },
      hosts: 2,
      agentEntry: extractReleaseProgram(name, 'agent.cjs', dir),
    });
    skep = createAdminCli(system, extractReleaseProgram(name, 'skep.cjs', dir));
    await system.formSwarm();
    worker = at(system.members, 1).host.hostname;
  });
  afterAll(async () => {
    await newer?.kill9();
    await system?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  /** Types a line that must end with this exit code. @returns what it printed */
  const type = async (line: string, code = 0): Promise<string> => {
    const { code: ended, out, err } = await skep(line);
    expect(ended, `skep ${line}\n${out}${err}`).toBe(code);
    return out;
  };
  const labelsOfWorker = async (): Promise<unknown> =>
    (await listNodes(at(system.members, 0).host)).find(({ Description }) => Description.Hostname === worker)
      ?.Spec.Labels;

  it('lists nodes and services', async () => {
    expect(await type('node ls')).toMatch(new RegExp(`^ID +HOSTNAME [^]*\\n\\w+ +${worker} +Ready +Active`));
    await createService(at(system.members, 0).host, { name: 'web' });
    expect(await type('service ls')).toMatch(/^ID +NAME .*\n\w+ +web +replicated +\d\/1 +bb:1/);
  });

  if (name === 'fb85647')
    it('explains how to get features that these agents lack', async () => {
      const today = createAdminCli(system);
      await until(async () => / 1\/1 /.test(await type('service ls')), 'web runs');
      for (const line of ['service logs web', 'exec web.1 ps', `host df ${worker}`, `host prune ${worker}`])
        expect((await today(line)).err, line).toMatch(/too old for [\s\S]*skep host add /);
    });

  if (readRecordedField(name, 'hosts').edges[0].node.agentVersion !== version)
    it('lists these agents as outdated, without failing skep problems', async () => {
      const today = createAdminCli(system);
      const note = new RegExp(`the agents of .*${worker} are outdated[^]*skep host add`, 'i');
      await until(async () => note.test((await today('problems')).out), 'the note is listed');
      expect((await today('problems')).code).toBe(0);
    });

  it('changes a label, and a dry run changes nothing', async () => {
    await type(`node update --label-add zone=a ${worker}`);
    expect(await labelsOfWorker()).toEqual({ zone: 'a' });
    await type(`node update --label-add zone=b ${worker} --dry-run`);
    expect(await labelsOfWorker()).toEqual({ zone: 'a' });
  });

  it('creates, changes and scales services', async () => {
    const read = async () => (await createEngineApi(at(system.members, 0).host).get('/services/api')).Spec;
    await type(
      'service create --name api --env A=secret --label a=1 --mount type=volume,source=data,target=/data --publish 8080:80 --update-delay 2s bb:1 sleep 1000',
    );
    expect(await read()).toMatchObject({
      Labels: { a: '1' },
      TaskTemplate: { ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] } },
      UpdateConfig: { Delay: 2_000_000_000 },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
    });
    await type('service update --label a=1 --label b=2 --replicas 2 api');
    expect(await read()).toMatchObject({
      Labels: { a: '1', b: '2' },
      Mode: { Replicated: { Replicas: 2 } },
      TaskTemplate: { ContainerSpec: { Env: ['A=secret'], Mounts: [{ Source: 'data' }] } },
    });
  });

  if (readReleaseInfo(name).stack)
    it('deploys a stack twice and rolls it back', async () => {
      const read = async () =>
        (await createEngineApi(at(system.members, 0).host).get('/services/shop_web')).Spec.TaskTemplate
          .ContainerSpec;
      const file = join(dir, 'stack.yml');
      for (const version of [1, 2]) {
        writeFileSync(join(dir, 'key.txt'), `key ${version}`);
        writeFileSync(
          file,
          `services: {web: {image: "bb:${version}", secrets: [key], deploy: {update_config: {monitor: 10ms}}}}\nsecrets: {key: {file: key.txt}}`,
        );
        await type(`stack deploy -c ${file} --resolve-image never shop`);
      }
      expect(await read()).toMatchObject({ Image: 'bb:2', Secrets: [{ SecretName: 'shop_key-v2' }] });
      await type('stack rollback shop');
      expect(await read()).toMatchObject({ Image: 'bb:1', Secrets: [{ SecretName: 'shop_key' }] });
    });

  if (readReleaseInfo(name).stack)
    it('deploys more configs than that release’s server accepted, each of the largest size', async () => {
      const content = Buffer.alloc(1_023_999, 'x');
      writeFileSync(join(dir, 'large.txt'), content);
      writeFileSync(join(dir, 'other.txt'), content);
      writeFileSync(join(dir, 'large.yml'), 'configs: {a: {file: large.txt}, b: {file: other.txt}}');
      await type(`stack deploy -c ${join(dir, 'large.yml')} large`);
      const { Spec } = await createEngineApi(at(system.members, 0).host).get('/configs/large_b');
      expect(Buffer.from(Spec.Data, 'base64').equals(content)).toBe(true);
      await type('stack rm large');
    });

  if (existsSync(getReleaseFile(name, 'client.js.br')))
    it('serves its TypeScript client, whose exports the current client still has', async () => {
      const client = await import(extractReleaseProgram(name, 'client.js', dir));
      const documents = await import(extractReleaseProgram(name, 'documents.js', dir));
      expect(Object.keys(await import('../../../client/client.ts'))).toEqual(
        expect.arrayContaining(Object.keys(client)),
      );
      expect(Object.keys(await import('../../../client/generated/documents.ts'))).toEqual(
        expect.arrayContaining(Object.keys(documents)),
      );
      const api = client.createSkepClient({ url: system.server.url, key: system.server.adminKey });
      const { nodes } = await api.request(documents.nodes, { first: 10 });
      expect(nodes.edges).toHaveLength(2);
      const input = { nodes: [worker], set: [{ key: 'zone', value: 'a' }] };
      expect((await api.perform(documents.updateNodeLabels, { input })).updateNodeLabels.state).toBe(
        'SUCCEEDED',
      );
      await api.close();
    });

  it('exits with the codes that scripts rely on', async () => {
    await type('node inspect nowhere', 1);
    await type('node update --nonsense', 2);
    await type(`node demote ${at(system.members, 0).host.hostname}`, 3);
    expect((await skep('node ls', { env: { SKEP_KEY: 'skep_key_of_nobody' } })).code).toBe(5);
  });

  it('leaves contexts that the current skep reads', async () => {
    const { SKEP_SERVER, SKEP_KEY, ...env } = skep.env;
    const { code } = await skep(`context create lab --server ${SKEP_SERVER} --key-file -`, {
      input: SKEP_KEY,
    });
    expect(code).toBe(0);
    const today = await createCliRunner(dir, env)('node ls -q --context lab');
    expect(today).toEqual({ code: 0, out: await type('node ls -q'), err: '' });
  });

  it('leaves a state directory that the current agent can use', async () => {
    // The only manager: each change of a node goes through it.
    const { host, hostId, agent } = at(system.members, 0);
    const isNow = (status: string) =>
      until(async () => {
        const { host: observedHost } = await system.graphql('query($id: ID!) { host(id: $id) { status } }', {
          id: hostId,
        });
        return observedHost.status === status;
      }, `the host is ${status}`);
    await agent.kill9();
    await isNow('DISCONNECTED');
    newer = await startAgent({ dir: system.dir, host, server: system.server.agentUrl });
    await isNow('CONNECTED');
    await type(`node update --label-add agent=new ${worker}`);
    expect(await labelsOfWorker()).toEqual({ zone: 'a', agent: 'new' });
  });

  it('allows only the listed commands beyond what the last release did with the same setting', async () => {
    const { host } = await system.graphql('query($id: ID!) { host(id: $id) { allow } }', {
      id: at(system.members, 0).hostId,
    });
    // Each exception only reads, belongs to a group that the setting allowed, and is named in the changelog.
    const addedReads = ['ReadOverlayState'];
    // HoldPins only writes node labels, which UpdateNode of the same group could write already.
    const added = [...addedReads, 'HoldPins'];
    const released = readRecordedField(newestRelease, 'hosts').edges[0].node.allow;
    expect(host.allow).toEqual([...new Set([...released, ...added])].sort());
  });
});

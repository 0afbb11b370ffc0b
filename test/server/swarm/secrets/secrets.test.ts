// Tests swarm secrets and configs through the API: refusals, creation, use, and that Skep stores no value.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ensureRowsFile } from '../../../support/database.ts';
import { callDocker, docker } from '../../../support/docker.ts';
import { createEngineApi, type EngineApi } from '../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../support/engines.ts';
import { createPerform, type Perform } from '../../../support/perform.ts';
import { createService, removeServices } from '../../../support/services.ts';
import { type Member, type System, startSystem } from '../../../support/system.ts';
import { readAuditRecords } from '../../../support/transcript.ts';
import { until } from '../../../support/until.ts';

const kinds = [
  { singular: 'secret', all: 'secrets', kind: 'SECRET', most: 511_999 },
  { singular: 'config', all: 'configs', kind: 'CONFIG', most: 1_023_999 },
] as const;
type Kind = (typeof kinds)[number];
const mutationOf = (verb: string, { singular }: Kind): string =>
  `${verb}${singular.charAt(0).toUpperCase()}${singular.slice(1)}`;

/** Every value that was given, as text. */
const secretValues: string[] = [];
const secretText = (about: string): string => {
  const text = `hush-${about}-${Math.random().toString(36).slice(2)}-${'x'.repeat(20)}`;
  secretValues.push(text);
  return text;
};

describe(`secrets and configs (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let api: EngineApi;
  let member: Member;
  let cluster: string;
  const responses: unknown[] = [];

  const listed = async ({ all }: Kind, text = ''): Promise<any[]> => {
    const response = await system.graphql(
      `query($cluster: ID, $text: String) { ${all}(cluster: $cluster, text: $text) { totalCount edges { node { id name version createdAt updatedAt labels { key value } cluster { id } services { id name files } } } } }`,
      { cluster, text },
    );
    responses.push(response);
    return response[all].edges.map(({ node }: any) => node);
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    perform = createPerform(system.server.url, system.server.adminKey);
    cluster = await system.formSwarm();
    const [first] = system.members;
    if (!first) throw new Error('a host is needed');
    member = first;
    api = createEngineApi(first.host);
    await first.host.importImage?.();
  });
  afterAll(async () => {
    if (member) await removeServices(member.host);
    await system?.stop();
  });

  describe.each(kinds)('a $singular', (kind) => {
    const create = mutationOf('create', kind);
    const remove = mutationOf('remove', kind);

    it('that no swarm accepts is bad input, is explained without its value, and is not audited', async () => {
      // Of this action alone: what was removed by hand before may be found just now.
      const stands = async () => [
        await readAuditRecords(system.graphql, { action: create }),
        await api.get(`/${kind.all}`),
      ];
      const before = await stands();
      const hushed = secretText('refused');
      for (const [input, words] of [
        [{ name: 'two words', value: hushed }, 'name: must have letters'],
        [{ name: 'x'.repeat(65), value: hushed }, 'name: is longer than 64'],
        [{ name: 'a', value: '' }, 'value: must not be empty'],
        [{ name: 'a', value: hushed, encoding: 'BASE64' }, 'value: is not valid base64'],
        [{ name: 'a', value: 'x'.repeat(kind.most + 1) }, `value: has ${kind.most + 1} bytes`],
      ] as const) {
        const error = await perform.error(create, { cluster, ...input });
        responses.push(error);
        expect(error).toMatchObject({ code: 'BAD_USER_INPUT', message: expect.stringContaining(words) });
      }
      expect(await stands()).toEqual(before);
    });

    it('is created with its labels, is visible on the manager, and is audited without its value', async () => {
      const value = secretText('made');
      const done = await perform(create, {
        cluster,
        name: 'password',
        value,
        labels: [{ key: 'team', value: 'web' }],
        reason: 'for the shop',
      });
      responses.push(done);
      expect(done).toMatchObject({ state: 'SUCCEEDED', targets: [{ kind: kind.kind, name: 'password' }] });
      expect(new Date(done.observedAt).getTime()).toBeGreaterThan(new Date(done.startedAt).getTime());
      const [theirs] = await api.get(`/${kind.all}`);
      expect(theirs).toMatchObject({
        ID: done.targets[0].id,
        Spec: { Name: 'password', Labels: { team: 'web' } },
      });
      if (kind.singular === 'config') expect(Buffer.from(theirs.Spec.Data, 'base64').toString()).toBe(value);
      expect(await listed(kind)).toEqual([
        {
          id: theirs.ID,
          name: 'password',
          version: theirs.Version.Index,
          createdAt: expect.any(String),
          updatedAt: expect.any(String),
          labels: [{ key: 'team', value: 'web' }],
          cluster: { id: cluster },
          services: [],
        },
      ]);
      const [intent, outcome] = await readAuditRecords(system.graphql, { operation: done.id });
      responses.push(intent, outcome);
      expect(intent).toMatchObject({ phase: 'INTENT', input: { name: 'password', value: '[redacted]' } });
      expect(outcome).toMatchObject({ phase: 'OUTCOME', outcome: 'SUCCEEDED' });
    });

    it('accepts as many bytes as a swarm does, of any kind', async () => {
      const bytes = Buffer.alloc(kind.most, Buffer.from([0, 255, 10]));
      const done = await perform(create, {
        cluster,
        name: 'large',
        value: bytes.toString('base64'),
        encoding: 'BASE64',
      });
      expect(done.state).toBe('SUCCEEDED');
      const found = (await api.get(`/${kind.all}`)).find(({ Spec }: any) => Spec.Name === 'large');
      if (kind.singular === 'config') expect(found.Spec.Data).toBe(bytes.toString('base64'));
      expect(await perform(remove, { cluster, [kind.singular]: found.ID })).toMatchObject({
        state: 'SUCCEEDED',
      });
    });

    it('does not overwrite another with the same name', async () => {
      for (const dryRun of [true, false]) {
        const refused = await perform(create, {
          cluster,
          name: 'password',
          value: secretText('again'),
          dryRun,
        });
        responses.push(refused);
        expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'NAME_TAKEN' } });
      }
    });

    it('is created once by two concurrent requests with the same name', async () => {
      const value = secretText('raced');
      const both = await Promise.all(
        [value, value].map((each) => perform(create, { cluster, name: 'raced', value: each })),
      );
      responses.push(both);
      expect(both.map(({ state }) => state).sort()).toEqual(['REFUSED', 'SUCCEEDED']);
    });

    it('in use lists the services that use it, and cannot be removed until they stop', async () => {
      const { id } = (await listed(kind, 'pass'))[0];
      const file = { Name: kind.singular === 'secret' ? 'pw' : '/etc/pw', UID: '0', GID: '0', Mode: 0o444 };
      const used =
        kind.singular === 'secret'
          ? { Secrets: [{ SecretID: id, SecretName: 'password', File: file }] }
          : { Configs: [{ ConfigID: id, ConfigName: 'password', File: file }] };
      const name = `uses${kind.singular}`;
      const service = await createService(member.host, { name, container: used });
      expect((await listed(kind, 'pass'))[0].services).toEqual([{ id: service, name, files: [file.Name] }]);
      const refused = await perform(remove, { cluster, [kind.singular]: 'password' });
      expect(refused).toMatchObject({ state: 'REFUSED', failure: { code: 'IN_USE' } });
      expect(refused.failure.message).toContain(name);
      if (engines.kind === 'real') {
        const filters = encodeURIComponent(
          JSON.stringify({ label: [`com.docker.swarm.service.name=${name}`], status: ['running'] }),
        );
        const container = await until(
          async () =>
            (
              await callDocker<{ Id: string }[]>(member.host, 'GET', `/containers/json?filters=${filters}`)
            )[0],
          'its task runs',
        );
        const path = kind.singular === 'secret' ? '/run/secrets/pw' : '/etc/pw';
        expect(secretValues).toContain((await docker(member.host, 'exec', container.Id, 'cat', path)).trim());
      }
      await callDocker(member.host, 'DELETE', `/services/${service}`);
      const done = await perform(remove, { cluster, [kind.singular]: 'password' });
      expect(done).toMatchObject({ state: 'SUCCEEDED', targets: [{ kind: kind.kind, id }] });
      expect((await api.get(`/${kind.all}`)).map(({ ID }: any) => ID)).not.toContain(id);
    });
  });

  it('a caller who may create neither does not get the larger body limit', async () => {
    const { payload } = await perform('createApiKey', { name: 'reader', role: 'VIEWER' });
    const reader = createPerform(system.server.url, payload.key);
    const input = { cluster, name: 'huge', value: 'x'.repeat(300_000) };
    expect(await reader.error('createConfig', input)).toEqual({
      code: 'BAD_USER_INPUT',
      message: 'the body is larger than 262144 bytes',
    });
  });

  it('no response, record, server file or agent journal contains a value, as text or in base64', async () => {
    responses.push(await readAuditRecords(system.graphql));
    responses.push(
      await system.graphql(
        '{ operations(first: 100) { edges { node { id action failure { message hint } steps { name detail } warnings { message } auditRecords { input } } } } }',
      ),
    );
    const forms = secretValues.flatMap((text) => {
      const base64 = Buffer.from(text).toString('base64');
      return [text, base64, base64.slice(0, 30)];
    });
    expect(forms.length).toBeGreaterThan(10);
    const leaks = (text: string): string[] => forms.filter((form) => text.includes(form));
    expect(leaks(JSON.stringify(responses))).toEqual([]);
    await ensureRowsFile(system.dir);
    const files = readdirSync(system.dir, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    const texts = files.map((file) => ({
      name: relative(system.dir, file),
      text: readFileSync(file, 'latin1'),
    }));
    // What is not secret is found: the files are the right ones.
    expect(texts.some(({ name, text }) => name.startsWith('data/') && text.includes('for the shop'))).toBe(
      true,
    );
    expect(texts.some(({ name, text }) => name.startsWith('agent-') && text.includes('CreateSecret'))).toBe(
      true,
    );
    expect(texts.filter(({ text }) => leaks(text).length > 0).map(({ name }) => name)).toEqual([]);
  });
});

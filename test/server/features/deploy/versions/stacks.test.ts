// Versions of stacks: who may read what they contain, and the undo of deployments and removals.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postGraphQL } from '../../../../../lab/client.ts';
import { at } from '../../../../support/at.ts';
import { blockAuditWrites } from '../../../../support/database.ts';
import { createEngineApi, type EngineApi } from '../../../../support/engine-api.ts';
import { engines, enginesLabel } from '../../../../support/engines.ts';
import { createMarkers, readAllFiles } from '../../../../support/markers.ts';
import { createPerform, type Perform } from '../../../../support/perform.ts';
import { createAdminCli } from '../../../../support/skep.ts';
import { type System, startSystem } from '../../../../support/system.ts';

const contentFields =
  'files { name content isRedacted } attachments { path kind content } variables { name value } services { name spec } configs { name text } networks secrets';
const diffFields = 'kind name change changes { path old new } oldText newText';
const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

describe(`versions of stacks (${enginesLabel})`, () => {
  const markers = createMarkers();
  const kinds = [
    'comment',
    'variable',
    'envFile',
    'config',
    'inlineConfig',
    'variableConfig',
    'secret',
    'variableSecret',
    'unused',
  ] as const;
  const releases = [1, 2].map(
    (number) =>
      Object.fromEntries(kinds.map((kind) => [kind, markers.plant(`${kind} ${number}`)])) as Record<
        (typeof kinds)[number],
        string
      >,
  );
  let system: System;
  let perform: Perform;
  let engine: EngineApi;
  let cluster: string;

  const deploy = async (stack: string, content: string, more: object = {}) => {
    const files = [{ name: 'stack.yml', content }];
    const input = { cluster, stack, files, resolveImage: 'NEVER', waitSeconds: 120, ...more };
    const operation = await perform('deployStack', input);
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };
  const undo = (id: string, more: object = {}) => perform('undoOperation', { id, waitSeconds: 120, ...more });
  const createKey = async (input: Record<string, unknown>): Promise<string> =>
    (await perform('createApiKey', input)).payload.key;
  const read = async (key: string) => {
    const subject = `cluster: "${cluster}", kind: STACK, name: "shop"`;
    const document = `{
      stackVersions(cluster: "${cluster}", stack: "shop") { number reason images { service image } }
      versionContent(${subject}, number: 2) { ${contentFields} }
      versionDiff(${subject}, from: 1, to: 2) { ${diffFields} }
    }`;
    return (await postGraphQL(system.server.url, key, document)).body as { data: any; errors?: any[] };
  };
  /** Returns the kinds of values that a text contains, also in base64. */
  const listVisible = (response: unknown): string[] => {
    const text = JSON.stringify(response);
    const isVisible = (value: string): boolean =>
      [value, toBase64(value), toBase64(`B=${value}`)].some((form) => text.includes(form));
    return kinds.filter((kind) => releases.some((values) => isVisible(values[kind])));
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1 });
    const { host } = at(system.members, 0);
    await host.importImage?.();
    perform = createPerform(system.server.url, system.server.adminKey);
    engine = createEngineApi(host);
    cluster = await system.formSwarm();
    for (const [index, values] of releases.entries())
      await deploy(
        'shop',
        `# ${values.comment}
services:
  web: {image: "bb:1", environment: {A: "\${A}"}, env_file: web.env, secrets: [a, b], configs: [a, b, c], deploy: {replicas: 0}}
secrets: {a: {file: secret.txt}, b: {environment: SECRET}}
configs: {a: {file: app.conf}, b: {content: ${values.inlineConfig}}, c: {environment: CONFIG}}
`,
        {
          reason: `release ${index + 1}`,
          attachments: [
            { path: 'web.env', content: `B=${values.envFile}` },
            { path: 'app.conf', content: values.config },
            { path: 'secret.txt', content: values.secret },
            { path: 'former-secret.txt', content: values.unused },
          ],
          variables: [
            { name: 'A', value: values.variable },
            { name: 'SECRET', value: values.variableSecret },
            { name: 'CONFIG', value: values.variableConfig },
          ],
        },
      );
  }, 240_000);
  afterAll(() => system?.stop());

  it('has no readable value in the database, the journals or the logs', async () => {
    const files = await readAllFiles(system);
    expect(markers.findLeaks(files)).toEqual([]);
    expect(listVisible([...files.values()])).toEqual([]);
  });

  it('shows a viewer only the list, and a key for another stack nothing', async () => {
    const viewer = await read(await createKey({ name: 'viewer', role: 'VIEWER' }));
    expect(viewer.data).toMatchObject({
      stackVersions: [
        { number: 2, reason: 'release 2', images: [{ service: 'shop_web', image: 'bb:1' }] },
        { number: 1 },
      ],
      versionContent: null,
      versionDiff: null,
    });
    expect(viewer.errors?.map(({ extensions }) => extensions.code)).toEqual(['FORBIDDEN', 'FORBIDDEN']);
    expect(listVisible(viewer)).toEqual([]);
    const blog = await createKey({
      name: 'blog',
      role: 'OPERATOR',
      permissions: ['config:reveal'],
      stacks: ['blog'],
    });
    expect(await read(blog)).toEqual({
      data: { stackVersions: [], versionContent: null, versionDiff: null },
    });
  });

  it('shows configs only with config:reveal, never secrets, and records each reading', async () => {
    const values = ['comment', 'variable', 'envFile'];
    const admin = await read(await createKey({ name: 'admin', role: 'ADMIN' }));
    expect(listVisible(admin)).toEqual(values);
    const permissions = ['config:reveal'];
    const revealed = await read(
      await createKey({ name: 'shop', role: 'OPERATOR', permissions, stacks: ['shop'] }),
    );
    for (const field of ['versionContent', 'versionDiff']) {
      expect(listVisible(revealed.data[field])).toEqual([
        ...values,
        'config',
        'inlineConfig',
        'variableConfig',
      ]);
      const { auditLog } = await system.graphql(
        'query($filter: AuditFilter) { auditLog(filter: $filter) { edges { node { actor { name } } } } }',
        { filter: { action: field, phase: ['ACCESS'] } },
      );
      expect(auditLog.edges.map(({ node }: any) => node.actor.name).sort()).toEqual(['admin', 'shop']);
    }

    // Deploying the text with its hidden config must not replace that config.
    const { files } = admin.data.versionContent;
    expect(files).toMatchObject([{ isRedacted: true }]);
    const input = {
      cluster,
      stack: 'shop',
      files: [{ name: 'stack.yml', content: files[0].content }],
      reuseAttachments: true,
    };
    expect(await perform.error('deployStack', input)).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining('config:reveal'),
    });
  });

  it('shows nothing if the reading cannot be recorded', async () => {
    const unblock = await blockAuditWrites(system.dir);
    const response = await read(system.server.adminKey).finally(unblock);
    expect(response.errors?.map(({ extensions }) => extensions.code)).toEqual([
      'AUDIT_UNAVAILABLE',
      'AUDIT_UNAVAILABLE',
    ]);
    expect(listVisible(response)).toEqual([]);
  });

  it('lists, prints and compares them with skep', async () => {
    const skep = createAdminCli(system);
    const [list, one, diff] = await Promise.all(
      ['', '1', '--diff 1'].map((args) => skep(`stack history shop ${args}`)),
    );
    const [first, second] = [at(releases, 0), at(releases, 1)];
    expect(list?.out).toMatch(/\n2 .* Deploy +Succeeded +bb:1 +release 2\n1 /);
    expect(one?.out).toContain(`# stack.yml\n# ${first.comment}\nservices:`);
    expect(one?.out).toContain(`A=${first.variable}\nSECRET=(hidden)`);
    expect(diff?.out).toContain(
      `file stack.yml: changed\n  - # ${first.comment}\n  + # ${second.comment}\n    services:`,
    );
    expect(diff?.out).toContain(`  Env.B: ${first.envFile} → ${second.envFile}`);
    expect(diff?.out).toContain('secret shop_a-v2: added');
  });

  const formatFile = (value: number, job = ''): string => `services:
  web: {image: "bb:1", environment: {A: "${value}"}, configs: [a], deploy: {replicas: 0}}
  ${job && `migrate: {image: "bb:1", command: "echo ${job}", deploy: {mode: replicated-job}}`}
configs: {a: {content: text}}
`;
  const readContainer = async (name: string) =>
    (await engine.get(`/services/${name}`)).Spec.TaskTemplate.ContainerSpec;

  it('undoes a deployment, lists the job that it leaves alone, and undoes the undo', async () => {
    await deploy('jobs', formatFile(1, 'one'));
    const { id } = await deploy('jobs', formatFile(2, 'two'));
    const job = await engine.get('/services/jobs_migrate');
    const undone = await undo(id);
    expect(undone).toMatchObject({
      state: 'SUCCEEDED',
      payload: {
        restored: ['jobs returns to version 1'],
        notRestored: [expect.stringContaining('the job jobs_migrate is left alone')],
      },
    });
    expect((await readContainer('jobs_web')).Env).toEqual(['A=1']);
    expect((await engine.get('/services/jobs_migrate')).Version).toEqual(job.Version);
    expect(await undo(undone.id)).toMatchObject({ state: 'SUCCEEDED' });
    expect((await readContainer('jobs_web')).Env).toEqual(['A=2']);
  });

  it('restores a removed stack with its network and config, but not one whose secrets are gone', async () => {
    await deploy('gone', formatFile(1));
    const remove = (stack: string) => perform('removeStack', { cluster, stack, waitSeconds: 120 });
    const removal = await remove('gone');
    expect(await undo(removal.id)).toMatchObject({ state: 'SUCCEEDED', payload: { notRestored: [] } });
    const { Env, Configs } = await readContainer('gone_web');
    expect(Env).toEqual(['A=1']);
    expect((await engine.get(`/configs/${Configs[0].ConfigID}`)).Spec.Data).toBe(toBase64('text'));
    expect(await engine.get('/networks/gone_default')).toMatchObject({ Driver: 'overlay' });
    expect(await undo(removal.id)).toMatchObject({ state: 'REFUSED' });

    expect(await undo((await remove('shop')).id)).toMatchObject({
      state: 'REFUSED',
      failure: { code: 'NO_PREVIOUS_SPEC', message: expect.stringContaining('secret shop_a-v2') },
    });
  });
});

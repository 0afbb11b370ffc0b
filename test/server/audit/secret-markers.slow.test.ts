// Markers are planted in every sensitive field, through every route. The engine gets them; nothing else
// stores or shows one.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { readAudit } from '../../support/audit-log.ts';
import { createEngineApi, type EngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createMarkers, readAllFiles, readAsViewer } from '../../support/markers.ts';
import { startOtlpReceiver as startCollector } from '../../support/otlp.ts';
import { createPerform, type Perform, type PerformResult } from '../../support/perform.ts';
import { createAdminCli } from '../../support/skep.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { startReceiver } from '../features/monitoring/webhooks/receiver.ts';

const { plant, findLeaks, random } = createMarkers();

/** A key in one of the spellings that the engine accepts. */
const spell = (key: string): string =>
  random.pick([key, key.toLowerCase(), key.toUpperCase(), key.replace(/s$/, '\u017f')]);

/** A task template with a marker in the options of each kind of driver. */
const templateWithMarkers = (route: string, key = (name: string): string => name) => ({
  [key('LogDriver')]: { Name: 'splunk', [key('Options')]: { 'splunk-token': plant(`${route}: log option`) } },
  [key('Networks')]: [
    { Target: 'backend', [key('DriverOpts')]: { token: plant(`${route}: network option`) } },
  ],
  [key('ContainerSpec')]: {
    [key('Mounts')]: [
      {
        Type: 'volume',
        Source: 'data',
        Target: '/data',
        [key('VolumeOptions')]: {
          [key('DriverConfig')]: {
            Name: 'local',
            [key('Options')]: {
              type: 'nfs',
              device: ':/export',
              o: `password=${plant(`${route}: volume option`)}`,
            },
          },
        },
      },
    ],
  },
});

const stackWithMarkers = (route: string, stack: string, more = '') => ({
  stack,
  resolveImage: 'NEVER',
  files: [
    {
      name: 'stack.yml',
      content: `services:
  web:
    image: bb:1
    deploy: {replicas: 0}
    env_file: web.env
    environment:
      PLAIN: ${plant(`${route}: environment`)}
      FROM_VARIABLE: \${PASSWORD}
      URL: pg://u:${plant(`${route}: before an invalid $`)}$1@\${HOST}/db
      UNSET: ab$${plant(`${route}: name of an unset variable`)}
      BRACED: ab\${${plant(`${route}: name in braces`)}}
      UNBRACED: $HOST-${plant(`${route}: after a variable without braces`)}
      NESTED: \${NONE:-\${${plant(`${route}: nested variable`)}}}
      OPERATOR: \${HOST?${plant(`${route}: before an operator`)}-x}
      REQUIRED: \${NONE?${plant(`${route}: message of a required variable`)}} $HOST
    logging: {driver: splunk, options: {splunk-token: "\${TOKEN}"}}
    volumes: ["data:/data:${plant(`${route}: unknown mount option`)}"]
    networks: {inner: {driver_opts: {token: ${plant(`${route}: attachment option`)}}}}
${more}
volumes:
  data: {driver_opts: {type: nfs, device: ":/export", o: "username=u,password=\${PASSWORD}"}}
networks:
  inner: {driver_opts: {token: ${plant(`${route}: network option`)}}}`,
    },
  ],
  attachments: [
    {
      path: 'web.env',
      content: [`KEY="${plant(`${route}: env_file`)}`, `${plant(`${route}: second line in env_file`)}`].join(
        '\n',
      ),
    },
  ],
  variables: [
    { name: 'PASSWORD', value: plant(`${route}: variable PASSWORD`) },
    { name: 'TOKEN', value: plant(`${route}: variable TOKEN`) },
    { name: 'HOST', value: 'db' },
  ],
});

const markersIn = (value: unknown): string[] => [...new Set(JSON.stringify(value).match(/MARK\w+/g))].sort();

describe(`sensitive values (${enginesLabel}, seed ${random.seed})`, () => {
  let system: System;
  let perform: Perform;
  let api: EngineApi;
  let cluster: string;
  let cursor: string;
  let collector: Awaited<ReturnType<typeof startCollector>>;
  let webhook: Awaited<ReturnType<typeof startReceiver>>;

  const succeed = async (mutation: string, input: object): Promise<PerformResult> => {
    const isDetached = /^(create|update|rollback)Service$|^deployStack$/.test(mutation);
    const hasCluster = !/^(undoOperation|applyFleet)$/.test(mutation);
    const operation = await perform(mutation, {
      ...(hasCluster && { cluster }),
      ...(isDetached && { detach: true }),
      ...input,
    });
    expect(operation).toMatchObject({ state: 'SUCCEEDED', failure: null });
    return operation;
  };
  const specOf = async (service: string): Promise<any> => (await api.get(`/services/${service}`)).Spec;
  const createService = (name: string, TaskTemplate: object, more: object = {}) =>
    succeed('createService', {
      name,
      image: 'bb:1',
      spec: { TaskTemplate, Mode: { Replicated: { Replicas: 0 } } },
      ...more,
    });
  const setLogToken = async (service: string, token: string): Promise<PerformResult> => {
    const { LogDriver } = (await specOf(service)).TaskTemplate;
    return succeed('updateService', {
      service,
      from: { TaskTemplate: { LogDriver } },
      spec: { TaskTemplate: { LogDriver: { ...LogDriver, Options: { 'splunk-token': token } } } },
    });
  };

  beforeAll(async () => {
    [collector, webhook] = await Promise.all([startCollector(), startReceiver()]);
    system = await startSystem({
      engines,
      hosts: 1,
      env: { SKEP_LOG_LEVEL: 'debug', OTEL_EXPORTER_OTLP_ENDPOINT: collector.url },
      agentEnv: () => ({ SKEP_AGENT_LOG_LEVEL: 'debug' }),
    });
    cluster = await system.formSwarm();
    perform = createPerform(system.server.url, system.server.adminKey);
    api = createEngineApi(at(system.members, 0).host);
    ({ eventCursor: cursor } = await system.graphql('{ eventCursor }'));
    await succeed('createNetwork', { name: 'backend' });
    await perform('createWebhook', { name: 'pager', url: webhook.url, alarms: ['OPERATION_FAILED'] });
  });
  afterAll(async () => {
    await system?.stop();
    await Promise.all([collector?.stop(), webhook?.close()]);
  });

  it('reach the engine from flags', async () => {
    const [env, log, volume] = ['environment', 'log option', 'volume option'].map((place) =>
      plant(`flags: ${place}`),
    );
    const created = await createAdminCli(system)(
      `service create -d --name flags --replicas 0 --no-resolve-image -e PW=${env} --log-driver splunk --log-opt splunk-token=${log} ` +
        `--mount src=data,dst=/d,volume-opt=type=nfs,volume-opt=device=:/export,volume-opt=o=password=${volume} bb:1`,
    );
    expect(created, created.err).toMatchObject({ code: 0 });
    expect(markersIn(await specOf('flags'))).toEqual([env, log, volume].sort());
  });

  it('reach the engine from a spec in any spelling, and are not stored when it is refused', async () => {
    for (const round of [1, 2, 3, 4]) {
      const template = templateWithMarkers('spec', spell);
      const input = { cluster, image: 'bb:1', detach: true, spec: { TaskTemplate: template } };
      const env = [{ name: 'PW', value: plant('spec: env') }];
      expect(await perform('createService', { ...input, name: 'flags', env })).toMatchObject({
        state: 'REFUSED',
      });
      expect(await perform('updateService', { ...input, service: 'none' })).toMatchObject({
        state: 'REFUSED',
      });
      await createService(`spec-${round}`, template, { env });
      expect(markersIn(await specOf(`spec-${round}`))).toEqual(markersIn([template, env]));
    }
    const misspelled = {
      TaskTemplate: { LogDriver: { Name: 'splunk', Config: { t: plant('misspelled Options') } } },
    };
    await perform('createService', { cluster, name: 'flags', image: 'bb:1', spec: misspelled });
  });

  it('are updated, rolled back and undone with their true values', async () => {
    const [first, second] = [templateWithMarkers('before an update'), templateWithMarkers('update')];
    await createService('updated', first);
    const update = () =>
      specOf('updated').then(({ TaskTemplate: { LogDriver, Networks, ContainerSpec } }) =>
        succeed('updateService', {
          service: 'updated',
          from: { TaskTemplate: { LogDriver, Networks, ContainerSpec: { Mounts: ContainerSpec.Mounts } } },
          spec: { TaskTemplate: second },
          setEnv: [{ name: 'PW', value: plant('setEnv') }],
        }),
      );
    await update();
    expect(markersIn(await specOf('updated'))).toEqual(expect.arrayContaining(markersIn(second)));
    await succeed('rollbackService', { service: 'updated' });
    expect(markersIn(await specOf('updated'))).toEqual(markersIn(first));
    const { id } = await update();
    await succeed('undoOperation', { id });
    expect(markersIn(await specOf('updated'))).toEqual(markersIn(first));
  });

  it('are not undone once docker has changed them again, and the undo reports why', async () => {
    const events = subscribeSse(
      system.server.url,
      system.server.adminKey,
      `subscription { serviceChanged(after: "${cursor}") { kind service { name } operation { id } changes { path } } }`,
    );
    await createService('changed', templateWithMarkers('before docker'));
    await events.next(({ service }) => service.name === 'changed', 'the service is seen');
    const { id } = await setLogToken('changed', plant('update before docker'));
    await events.next(({ operation }) => operation?.id === id, 'the update is seen');
    const { ID, Version, Spec } = await api.get('/services/changed');
    Spec.TaskTemplate.LogDriver.Options['splunk-token'] = plant('docker: update');
    expect(await api.post(`/services/${ID}/update?version=${Version.Index}`, Spec)).toMatchObject({
      status: 200,
    });
    await events.next(
      ({ operation, changes }) => operation === null && changes[0]?.path === 'driverOptions',
      'the change by docker is seen',
    );
    events.stop();
    expect(await perform('undoOperation', { id })).toMatchObject({
      failure: {
        code: 'NOT_UNDOABLE',
        message: expect.stringContaining('skep service rollback changed --to 1'),
      },
    });
    expect(markersIn(await specOf('changed'))).toEqual(markersIn(Spec));
  });

  it('reach the engine from the spec of a network, and an undo reports that it cannot restore them', async () => {
    const spec = {
      Options: { token: plant('network option') },
      IPAM: { Options: { key: plant('IPAM option') } },
    };
    await succeed('createNetwork', { name: 'options', spec });
    expect(markersIn(await api.get('/networks/options'))).toContain(spec.Options.token);
    const spelled = {
      [spell('Options')]: { a: plant('refused network') },
      ipam: { options: { a: plant('refused IPAM') } },
    };
    expect(await perform('createNetwork', { cluster, name: 'options', spec: spelled })).toMatchObject({
      state: 'REFUSED',
    });
    const { id } = await succeed('removeNetwork', { network: 'options' });
    const { payload } = await succeed('undoOperation', { id });
    expect(payload.notRestored).toEqual([
      expect.stringMatching(/driver options of options are not stored \(token/),
    ]);
    expect(JSON.stringify(await api.get('/networks/options'))).not.toContain('redacted');
  });

  it('are deployed and rolled back with a stack, whose warnings name a value only to the caller', async () => {
    const first = stackWithMarkers('stack', 'shop');
    const deployed = await succeed('deployStack', first);
    const before = await specOf('shop_web');
    expect(markersIn(before)).toEqual(expect.arrayContaining(markersIn(first.variables)));
    expect(JSON.stringify(deployed.warnings)).toMatch(/environment.UNSET: the variable MARK\w+ is not set/);
    const { operation } = await system.graphql(
      `{ operation(id: "${deployed.id}") { warnings { message } } }`,
    );
    expect(operation.warnings).toContainEqual({
      message: 'stack.yml:10: services.web.environment.UNSET: a variable is not set; it becomes empty',
    });
    const second = stackWithMarkers('second deployment', 'shop');
    await succeed('deployStack', second);
    expect(markersIn(await specOf('shop_web'))).toEqual(expect.arrayContaining(markersIn(second.variables)));
    await succeed('rollbackStack', { stack: 'shop' });
    expect(markersIn(await specOf('shop_web'))).toEqual(markersIn(before));
    const refused = stackWithMarkers(
      'refused stack',
      'shop',
      '  other: {image: "bb:1", volumes: ["/:/host"]}',
    );
    const asOperator = createPerform(
      system.server.url,
      (await perform('createApiKey', { name: 'ci', role: 'OPERATOR' })).payload.key,
    );
    expect(await asOperator('deployStack', { cluster, ...refused })).toMatchObject({ state: 'REFUSED' });
    // The command is sent and journaled, whether or not the engine has this driver.
    const content = `secrets: {vault: {driver: vault, driver_opts: {token: ${plant('secret driver option')}}}}`;
    const { steps } = await perform('deployStack', {
      cluster,
      stack: 'vault',
      files: [{ name: 'stack.yml', content }],
    });
    expect(steps).toMatchObject([{ name: 'send' }]);
  });

  it('are deployed with a fleet document, whose failure quotes a value only to the caller', async () => {
    const documentOf = (stack: string): string =>
      `{skepFleet: 1, cluster: test, nodes: [{host: ${at(system.members, 0).hostId}, role: manager}], stacks: [{name: ${stack}, files: [stack.yml]}]}`;
    for (const route of ['fleet', 'second fleet']) {
      const stack = stackWithMarkers(route, 'fleet');
      await succeed('applyFleet', { document: documentOf('fleet'), stacks: [stack] });
      expect(markersIn(await specOf('fleet_web'))).toEqual(
        expect.arrayContaining(markersIn(stack.variables)),
      );
    }
    const marker = plant('invalid stack of a fleet');
    const invalid = stackWithMarkers(
      'invalid fleet',
      'invalid',
      `  other: {image: x, environment: {PW: "${marker}$"}}`,
    );
    const { id, failure } = await perform('applyFleet', {
      document: documentOf('invalid'),
      stacks: [invalid],
    });
    expect(failure.message).toContain(marker);
    const { operation } = await system.graphql(`{ operation(id: "${id}") { failure { message } } }`);
    expect(operation.failure.message).toContain('stack.yml:19: services.other.environment.PW: is not valid');
  });

  it('reach the engine with a service whose tasks do not start', async () => {
    const TaskTemplate = {
      ...templateWithMarkers('failed service'),
      Placement: { Constraints: ['node.labels.none==1'] },
    };
    const input = { cluster, name: 'pending', image: 'bb:1', spec: { TaskTemplate }, deadlineSeconds: 1 };
    expect(await perform('createService', input)).toMatchObject({ state: 'FAILED' });
    expect(markersIn(await specOf('pending'))).toEqual(markersIn(TaskTemplate));
  });

  it('are set with docker', async () => {
    const template: any = templateWithMarkers('docker');
    Object.assign(template.ContainerSpec, { Image: 'bb:1', Env: [`PW=${plant('docker: env')}`] });
    const spec = { Name: 'external', TaskTemplate: template, Mode: { Replicated: { Replicas: 0 } } };
    expect(await api.post('/services/create', spec)).toMatchObject({ status: 201 });
    const network = { Name: 'external', Driver: 'overlay', Options: { token: plant('docker: network') } };
    expect(await api.post('/networks/create', network)).toMatchObject({ status: 201 });
    const { Version, Spec } = await api.get('/swarm');
    Spec.TaskDefaults = {
      LogDriver: { Name: 'splunk', Options: { token: plant('docker: default log driver') } },
    };
    expect(await api.post(`/swarm/update?version=${Version.Index}`, Spec)).toMatchObject({ status: 200 });
    for (const action of ['serviceAdded', 'networkAdded', 'swarmChanged'])
      await until(
        async () => (await readAudit(system.graphql, { action })).length > 0,
        `${action} is recorded`,
      );
  });

  it('still distinguish two requests with the same idempotency key', async () => {
    const input = (token: string) => ({
      cluster,
      service: 'flags',
      detach: true,
      idempotencyKey: 'once',
      spec: { TaskTemplate: { LogDriver: { Options: { 'splunk-token': token } } } },
    });
    const first = input(plant('idempotent update'));
    const { id } = await perform('updateService', first);
    expect(await perform('updateService', first)).toMatchObject({ id });
    expect(await perform.error('updateService', input(plant('conflict')))).toMatchObject({
      code: 'IDEMPOTENCY_CONFLICT',
    });
  });

  it('are in nothing that a viewer can read', async () => {
    const responses = await readAsViewer(system, cluster, cursor);
    const all = [...responses.values()].join();
    // The search reads the places that had the values.
    for (const text of [
      '"splunk-token":"[redacted]"',
      '"splunk-token":""',
      '"new":"hidden"',
      'a variable is not set',
    ])
      expect(all).toContain(text);
    expect(findLeaks(responses)).toEqual([]);
  });

  it('are in no webhook message and no trace', async () => {
    await until(
      () => webhook.received.some(({ text }) => text.includes('pending')),
      'the failure is reported',
    );
    await until(() => collector.spans.some(({ name }) => name === 'updateService'), 'traces arrive');
    const sent = { webhooks: JSON.stringify(webhook.received), traces: collector.text() };
    expect(findLeaks(new Map(Object.entries(sent)))).toEqual([]);
  });

  it('are in no file of the server or the agent', async () => {
    const files = await readAllFiles(system);
    const masked = [...files]
      .filter(([, text]) => text.includes('"splunk-token":"[redacted]"'))
      .map(([name]) => name);
    expect(masked).toEqual(
      expect.arrayContaining([expect.stringMatching(/^data\//), expect.stringMatching(/journal/)]),
    );
    expect(findLeaks(files)).toEqual([]);
  });
});

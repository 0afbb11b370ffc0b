// Sends every query and subscription, with all selectable fields, using a key for one cluster. No response
// may contain data of another cluster or of no cluster. The documents are generated from the schema.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { signIn } from '../../support/console-session.ts';
import { createEngineApi } from '../../support/engine-api.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { createManualSource } from '../../support/git/manual-source.ts';
import { createObjectsWithEvents } from '../../support/objects.ts';
import { createPerform, type Perform } from '../../support/perform.ts';
import { subscribeSse } from '../../support/sse.ts';
import { type Member, type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { type Receiver, startReceiver } from '../features/monitoring/webhooks/receiver.ts';
import { overHttp } from './call.ts';
import { type ClusterObjects, mutationInputs } from './mutation-inputs.ts';
import { type Field, listRootFields, needsArgs, selectAll } from './selections.ts';

/** A `cluster` that may be left out only because it defaults to the only visible one. */
const isDefaultedCluster = ({ name, description }: Field['args'][number]): boolean =>
  name === 'cluster' && /exactly one cluster/.test(description ?? '');

describe(`what a key for one cluster sees (${enginesLabel})`, () => {
  let system: System;
  let perform: Perform;
  let cursor: string;
  let scopedKey: string;
  let nobodysKey: string;
  let mine: string;
  let theirs: string;
  let theirNode: string;
  let theirNetwork: string;
  let theirOperation: string;
  let theirService: string;
  let theirKey: string;
  let theirWebhook: string;
  let theirChannel: string;
  let receiver: Receiver;
  let theirSilence: string;
  let theirDelivery: string;
  let theirSession: string;
  let theirAccount: string;
  /** Whatever is of the other cluster, or of none. */
  const foreign = new Map<string, string>();

  /** Root fields with what they must be given: of the other cluster. A new one that needs something fails until it is here. */
  const buildArguments = (): Record<string, string> => ({
    cluster: `id: "${theirs}"`,
    host: `id: "${at(system.members, 1).hostId}"`,
    node: `ref: "${theirNode}"`,
    network: `id: "${theirNetwork}"`,
    operation: `id: "${theirOperation}"`,
    operationByKey: 'action: "updateNodeLabels", idempotencyKey: "their-request"',
    service: `id: "${theirService}", cluster: "${theirs}"`,
    services: `cluster: "${theirs}"`,
    webhook: `id: "${theirWebhook}"`,
    notificationChannel: `id: "${theirChannel}"`,
    remainingAccess: `holder: "${theirKey}"`,
    logs: `cluster: "${theirs}", service: "${theirService}"`,
    stacks: `cluster: "${theirs}"`,
    planStack: `input: { cluster: "${theirs}", stack: "shop", files: [{ name: "a.yml", content: "services: {web: {image: x}}" }] }`,
    planRepository: `cluster: "${theirs}", repository: "x"`,
    // Nothing listens on this port, so a scan would fail.
    scanHostKeys: `cluster: "${theirs}", url: "ssh://git@127.0.0.1:1/x.git"`,
    planFollow: `input: { cluster: "${theirs}", repository: "x", paths: ["*"] }`,
    stackRequirements: `input: { cluster: "${theirs}" }`,
    exportStack: `cluster: "${theirs}", stack: "shop"`,
    volumes: `cluster: "${theirs}"`,
    configContent: `cluster: "${theirs}", config: "theirs"`,
    whatIf: `cluster: "${theirs}", nodes: ["${theirNode}"]`,
    adoptionReport: `cluster: "${theirs}"`,
    singleFailures: `cluster: "${theirs}"`,
    stackUsageChart: `cluster: "${theirs}", stack: "shop", range: HOUR`,
    stackVersions: `cluster: "${theirs}", stack: "shop"`,
    serviceVersions: `cluster: "${theirs}", service: "their-web"`,
    versionContent: `cluster: "${theirs}", kind: SERVICE, name: "their-web", number: 1`,
    versionDiff: `cluster: "${theirs}", kind: SERVICE, name: "their-web", from: 1, to: 1`,
    planFleet: `document: "{skepFleet: 1, cluster: ${theirs}, nodes: [{match: {name: '*'}, role: worker}, {match: {name: nosuch}, role: manager}]}"`,
  });

  const form = async (member: Member, name: string): Promise<string> => {
    const done = await perform('initCluster', {
      host: member.hostId,
      name,
      advertiseAddr: member.host.address,
    });
    expect(done).toMatchObject({ state: 'SUCCEEDED' });
    return done.clusterId.id;
  };
  const nodeIn = async (cluster: string): Promise<string> => {
    const { nodes } = await system.graphql(
      'query($c: [ID!]) { nodes(filter: { clusters: $c }) { edges { node { id } } } }',
      { c: [cluster] },
    );
    return nodes.edges[0].node.id;
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 4 });
    perform = createPerform(system.server.url, system.server.adminKey);
    ({ eventCursor: cursor } = await system.graphql('{ eventCursor }'));
    const [first, second, third, free] = system.members;
    if (!first || !second || !third || !free) throw new Error('four hosts are needed');
    mine = await form(first, 'of-mine');
    theirs = await form(second, 'of-theirs');
    expect(await perform('joinHosts', { cluster: mine, hosts: [{ host: third.hostId }] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    theirNode = await nodeIn(theirs);
    for (const mutation of ['createSecret', 'createConfig'])
      await perform(mutation, { cluster: theirs, name: 'theirs', value: 'v' });
    const ofSwarm = encodeURIComponent('{"scope":["swarm"]}');
    theirNetwork = (await createEngineApi(second.host).get(`/networks?filters=${ofSwarm}`))[0].Id;
    const labelled = await perform('updateNodeLabels', {
      nodes: [theirNode],
      set: [{ key: 'secretlabel', value: 'theirs' }],
      reason: 'their-reason',
      idempotencyKey: 'their-request',
    });
    theirOperation = labelled.id;
    const created = await perform('createService', {
      cluster: theirs,
      name: 'their-web',
      image: 'bb:1',
      replicas: 0,
      endpointMode: 'DNSRR',
    });
    theirService = created.targets[0].id;
    const key = await perform('createApiKey', { name: 'their-key', role: 'VIEWER', clusters: [theirs] });
    theirKey = key.payload.apiKey.id;
    const login = { registry: 'their-registry.test', username: 'x', password: 'x' };
    await perform('saveRegistryCredentials', { cluster: theirs, ...login });
    await createManualSource(perform, theirs, 'their-source');
    receiver = await startReceiver();
    const webhook = await perform('createWebhook', {
      name: 'their-webhook',
      url: receiver.url,
      alarms: ['NODE_DOWN'],
      clusters: [theirs],
    });
    theirWebhook = webhook.payload.webhook.id;
    const silence = await perform('createSilence', {
      cluster: theirs,
      seconds: 86_400,
      reason: 'their-reason',
    });
    theirSilence = silence.payload.silence.id;
    const channel = { name: 'their-channel', type: 'SLACK', url: receiver.url, clusters: [theirs] };
    theirChannel = (await perform('createNotificationChannel', channel)).payload.channel.id;
    const tested = await perform('testWebhook', { id: theirWebhook });
    theirDelivery = tested.payload.delivery.id;
    await signIn(system.server, { key: key.payload.key });
    theirSession = (await system.graphql('{ sessions { id } }')).sessions[0].id;
    const account = await perform('createAccount', {
      name: 'their-account',
      password: 'a long password',
      role: 'VIEWER',
      clusters: [theirs],
    });
    theirAccount = account.targets[0].id;
    const both = await perform('createApiKey', {
      name: 'key-for-both',
      role: 'VIEWER',
      clusters: [mine, theirs],
    });
    const nobodys = await perform('createApiKey', { name: 'key-for-none', role: 'ADMIN', clusters: [] });
    nobodysKey = nobodys.payload.key;
    const enrolment = await perform('createEnrolment', { name: 'their-enrolment' });
    const scoped = await perform('createApiKey', {
      name: 'scoped',
      role: 'ADMIN',
      permissions: ['secret:reveal', 'config:reveal', 'cluster:force', 'repository:write', 'volume:move'],
      clusters: [mine],
    });
    scopedKey = scoped.payload.key;
    for (const [what, text] of Object.entries({
      'their cluster': theirs,
      'its name': 'of-theirs',
      'their node': theirNode,
      'their network': theirNetwork,
      'their host': second.hostId,
      'its name ': second.host.hostname,
      'its address': second.host.address,
      'a host of no cluster': free.hostId,
      'its name  ': free.host.hostname,
      'their label': 'secretlabel',
      'their reason': 'their-reason',
      'their operation': theirOperation,
      'their service': theirService,
      'the name of their service': 'their-web',
      'their git source': 'their-source',
      'their webhook': theirWebhook,
      'its name   ': 'their-webhook',
      'their channel': theirChannel,
      'their silence': theirSilence,
      'their delivery': theirDelivery,
      'their key': key.payload.apiKey.id,
      'the name of their key': 'their-key',
      'their session': theirSession,
      'their account': theirAccount,
      'a key for both': both.payload.apiKey.id,
      'a key for no cluster': nobodys.payload.apiKey.id,
      'an enrolment': enrolment.payload.enrolment.id,
    }))
      foreign.set(text, what.trim());
  });
  afterAll(async () => {
    await system?.stop();
    await receiver?.close();
  });

  const found = (response: unknown): string[] => {
    const text = JSON.stringify(response);
    return [...foreign].filter(([secret]) => text.includes(secret)).map(([, what]) => what);
  };

  it('every query that needs an argument has one here', () => {
    const needing = listRootFields('Query')
      .filter((field) => needsArgs(field) || field.args.some(isDefaultedCluster))
      .map(({ name }) => name);
    expect(Object.keys(buildArguments()).sort()).toEqual(needing.sort());
  });

  it('only a key for all clusters sees the backups of the server', async () => {
    const read = async (key: string) =>
      (await overHttp(system.server, key, '{ backupStatus { folder } }')).data?.backupStatus;
    expect(await read(scopedKey)).toBeNull();
    expect(await read(system.server.adminKey)).toEqual({ folder: null });
  });

  it.each(listRootFields('Query').map(({ name }) => name))(
    '%s reveals nothing that is out of scope',
    async (name) => {
      const field = listRootFields('Query').find((one) => one.name === name);
      if (!field) throw new Error(name);
      const args = buildArguments()[name];
      // Services and their tasks in each stack cost more than a document may.
      const selection = name === 'stacks' ? selectAll(field.type, { maxDepth: 2 }) : selectAll(field.type);
      const document = `{ ${name}${args ? `(${args})` : ''}${selection} }`;
      const response = await overHttp(system.server, scopedKey, document);
      expect(response.code).toBeNull();
      expect(found(response.data)).toEqual([]);
      if (args) expect(response.data?.[name]).toEqual(name === 'scanHostKeys' ? [] : null);
      // The hidden objects must exist, or this test could not fail.
      const asAdmin = await overHttp(system.server, system.server.adminKey, document);
      const hidesNothing = [
        'viewer',
        'serverVersion',
        'permissions',
        'eventCursor',
        'auditHead',
        'maintenanceHooks',
        'backupStatus',
        // Nobody was turned away here.
        'rejectedAgents',
        // No host is ephemeral.
        'removedHosts',
        // No node was down, no cluster was out of sight, and no node has a volume.
        'outages',
        'observationGaps',
        'outageEvents',
        'volumes',
        // Their service has no tasks and no stack.
        'adoptionReport',
        'logs',
        'planRepository',
        'planFollow',
        'scanHostKeys',
        'stackRequirements',
        'stackApprovals',
        'exportStack',
        'stackUsageChart',
        'stackVersions',
        'versionDiff',
        'stacks',
      ];
      const shows = !hidesNothing.includes(name);
      expect(found(asAdmin.data).length > 0, name).toBe(shows);
    },
  );

  it('counts, filters and cursors cover only what is in scope', async () => {
    const requestScoped = system.as(scopedKey);
    const { nodes, hosts } = await requestScoped(
      '{ nodes { totalCount pageInfo { hasNextPage } } hosts { totalCount pageInfo { hasNextPage } } }',
    );
    expect([nodes, hosts].map(({ totalCount }) => totalCount)).toEqual([2, 2]);
    const theirPage = await system.graphql(
      'query($c: [ID!]) { nodes(filter: { clusters: $c }) { edges { cursor } } hosts(first: 1) { edges { cursor } } operations(last: 100) { edges { cursor } } auditLog(last: 100) { edges { cursor } } }',
      { c: [theirs] },
    );
    const cursorOf = (kind: string): string => theirPage[kind].edges[0].cursor;
    const beyond = await requestScoped(
      'query($n: String, $h: String, $o: String, $a: String, $c: [ID!], $one: ID) { nodes(after: $n) { edges { node { id } } } hosts(after: $h) { edges { node { id } } } operations(after: $o) { edges { node { id cluster { id } } } } auditLog(after: $a) { edges { node { cluster { id } } } } filtered: nodes(filter: { clusters: $c }) { totalCount } records: auditLog(filter: { cluster: $one }) { edges { node { seq } } } ops: operations(filter: { cluster: $one }) { edges { node { id } } } text: hosts(filter: { text: "of" }) { totalCount } }',
      {
        n: cursorOf('nodes'),
        h: cursorOf('hosts'),
        o: cursorOf('operations'),
        a: cursorOf('auditLog'),
        c: [theirs],
        one: theirs,
      },
    );
    expect(found(beyond)).toEqual([]);
    expect(beyond.filtered.totalCount).toBe(0);
    expect(beyond.records.edges).toEqual([]);
    expect(beyond.ops.edges).toEqual([]);
  });

  it.each(Object.keys(mutationInputs).filter((name) => mutationInputs[name] !== null))(
    '%s refuses an out-of-scope target like a missing one: the same code and message, and no change',
    async (mutation) => {
      const known = listRootFields('Mutation').some(({ name }) => name === mutation);
      const input = mutationInputs[mutation];
      if (!known || !input) return;
      const real: ClusterObjects = {
        cluster: theirs,
        host: at(system.members, 1).hostId,
        node: theirNode,
        operation: theirOperation,
        key: theirKey,
        webhook: theirWebhook,
        delivery: theirDelivery,
        session: theirSession,
        account: theirAccount,
        channel: theirChannel,
        silence: theirSilence,
      };
      const unknown = Object.fromEntries(
        Object.entries(real).map(([kind, id], at) => [
          kind,
          id.replace(/[a-z0-9]/g, 'vwxyzutsrqp'.charAt(at)),
        ]),
      ) as ClusterObjects;
      const scoped = createPerform(system.server.url, scopedKey);
      const [out, none] = [await scoped(mutation, input(real)), await scoped(mutation, input(unknown))];
      expect(out).toMatchObject({ state: 'REFUSED', failure: { code: 'NOT_FOUND' }, steps: [] });
      const words = ({ failure, targets }: typeof out): unknown =>
        JSON.parse(
          Object.keys(real).reduce(
            (text, kind) =>
              text
                .replaceAll(real[kind as keyof ClusterObjects], `the ${kind}`)
                .replaceAll(unknown[kind as keyof ClusterObjects], `the ${kind}`),
            JSON.stringify({ failure, targets }),
          ),
        );
      expect(words(out)).toEqual(words(none));
    },
  );

  it('an ambiguous reference names candidates in scope only', async () => {
    // The same name there and here.
    const host = at(system.members, 1).host.hostname;
    const response = await overHttp(system.server, scopedKey, `{ node(ref: "${host}") { id } }`);
    expect(response).toEqual({ code: null, data: { node: null } });
  });

  it('every subscription omits what is out of scope, and reports that a host left', async () => {
    const logs = subscribeSse(
      system.server.url,
      scopedKey,
      `subscription { logLines(cluster: "${theirs}", service: "${theirService}") { lines { text } } }`,
      {},
    );
    const streams = listRootFields('Subscription')
      .filter((field) => !needsArgs(field) && !field.args.some(isDefaultedCluster))
      .map(({ name, type }) => ({
        name,
        stream: subscribeSse(
          system.server.url,
          scopedKey,
          `subscription($after: String) { ${name}(after: $after)${selectAll(type)} }`,
          { after: cursor },
        ),
      }));
    const leaver = at(system.members, 2);
    expect((await createEngineApi(leaver.host).post('/swarm/leave')).status).toBe(200);
    expect(await perform('updateNodeLabels', { nodes: [theirNode], remove: ['secretlabel'] })).toMatchObject({
      state: 'SUCCEEDED',
    });
    expect(
      await perform('updateNodeLabels', { nodes: [await nodeIn(mine)], set: [{ key: 'last' }] }),
    ).toMatchObject({ state: 'SUCCEEDED' });
    for (const [cluster, member] of [
      [theirs, 1],
      [mine, 0],
    ] as const) {
      await createObjectsWithEvents(system, cluster, cursor);
      const { hostId } = at(system.members, member);
      const declared = await perform('applyFleet', {
        document: `{skepFleet: 1, cluster: ${cluster}, nodes: [{host: ${hostId}, role: manager}]}`,
      });
      expect(declared).toMatchObject({ state: 'SUCCEEDED' });
    }
    const getReceived = (name: string) =>
      at(
        streams.filter((one) => one.name === name),
        0,
      ).stream.received;
    await until(
      () =>
        getReceived('hostChanged').some(
          ({ hostId, changes }) =>
            hostId === leaver.hostId &&
            changes.some((change: any) => change.path === 'localState' && change.new === 'INACTIVE'),
        ),
      'that the host has left its cluster',
    );
    await until(() => JSON.stringify(getReceived('auditRecorded')).includes('last'), 'the last record');
    expect(found([logs.received, logs.errors])).toEqual([]);
    expect(logs.received.filter((batch) => batch !== null)).toEqual([]);
    logs.stop();
    for (const { name } of streams) await until(() => getReceived(name).length > 0, `an event of ${name}`);
    for (const { name, stream } of streams) {
      expect(stream.errors, name).toEqual([]);
      expect(stream.received.length, name).toBeGreaterThan(0);
      expect(found(stream.received), name).toEqual([]);
      stream.stop();
    }
  });

  it('a key for no cluster has no permissions anywhere, but may query its own identity', async () => {
    const responses = await Promise.all(
      [
        '{ clusters { id } }',
        '{ apiKeys { id } }',
        'mutation { createEnrolment(input: {}) { secret } }',
        'subscription { auditRecorded { cursor } }',
      ].map((document) => overHttp(system.server, nobodysKey, document)),
    );
    expect(responses.map(({ code }) => code)).toEqual(responses.map(() => 'FORBIDDEN'));
    const { viewer } = await system.as(nobodysKey)('{ viewer { permissions clusters } }');
    expect(viewer).toEqual({ permissions: [], clusters: [] });
  });
});

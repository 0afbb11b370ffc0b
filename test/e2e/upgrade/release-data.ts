// The tests that the current server must pass on the stored data of a release, on either database.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Webhook } from 'standardwebhooks';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createRequester, type GraphQLRequester, postGraphQL } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { version } from '../../../server/version.ts';
import { waitForFleetComparison } from '../../fixtures/query-all.ts';
import { readUsageHistory } from '../../fixtures/read-usage.ts';
import { send } from '../../server/api/raw.ts';
import { startReceiver } from '../../server/features/monitoring/webhooks/receiver.ts';
import { readAudit } from '../../support/audit-log.ts';
import { getOrigin, signIn } from '../../support/console-session.ts';
import { createAgentKey, enrolFakeAgent } from '../../support/fake-agent.ts';
import { readOperation, startOperation, waitForOperation } from '../../support/operations.ts';
import { createPerform } from '../../support/perform.ts';
import {
  getReleaseClockEnv,
  getReleaseFile,
  readRecordedResponses,
  readReleaseInfo,
} from '../../support/releases.ts';
import { runServerCommand } from '../../support/server-command.ts';
import { subscribeSse } from '../../support/sse.ts';
import { findUnreadableSummaries, readSummaries } from '../../support/summaries.ts';
import { until } from '../../support/until.ts';
import { testReleaseAccess } from './release-access.ts';
import { testReleaseAccounts } from './release-accounts.ts';
import { expectMoveToFail, testReleaseMachines } from './release-machines.ts';
import { expectDataProtected } from './release-protection.ts';
import { testReleaseTeam } from './release-team.ts';

/** Checks that the audit log verifies and still contains the last signed record of the release. */
export const expectAuditLogIntact = async (graphql: GraphQLRequester, name: string): Promise<void> => {
  const { head } = readReleaseInfo(name);
  const { verifyAudit, auditLog } = await graphql(
    'query($filter: AuditFilter) { verifyAudit { ok fault { seq message } } auditLog(filter: $filter) { edges { node { hash } } } }',
    { filter: { fromSeq: head.seq, toSeq: head.seq + 1 } },
  );
  expect(verifyAudit).toEqual({ ok: true, fault: null });
  expect(auditLog.edges).toEqual([{ node: { hash: head.hash } }]);
};

/**
 * The wording of messages and advice is not guaranteed. A start can find problems, which are events and move the cursor,
 * and the request itself updates the key's `lastUsedAt`.
 */
const unstableFields = new Set([
  'advice',
  'adviceAlternatives',
  'adviceCause',
  'adviceSteps',
  'description',
  'detail',
  'eventCursor',
  'exportSteps',
  'hint',
  'lastUsedAt',
  'message',
  'rebuildSteps',
  'remedy',
  'trouble',
]);
/** Three sentences of 0.4.0 have gained details, which the tests of summaries check. This removes the difference. */
const toStableSummary = (summary: string): string =>
  summary
    .replace(/(?:an install line|the install command \w+).*$/, 'an install command')
    .replace(/^added the label skep\.pin\.(\S+)=true to /, 'pinned $1 to ')
    .replace(/(?<=during the move of ).+$/, 'a service');

/** @param releasePermissions the permissions that the release had, because later versions may add more. */
const toStableValue = (value: unknown, releasePermissions: ReadonlySet<string>): unknown =>
  JSON.parse(
    JSON.stringify(value, (name, inner) => {
      if (['permissions', 'effectivePermissions'].includes(name) && Array.isArray(inner))
        return inner.filter((permission) => releasePermissions.has(permission.name ?? permission));
      if (name === 'summary' && typeof inner === 'string') return toStableSummary(inner);
      if (name === 'summaryParts' && /install (?:line|command)/.test(inner?.text))
        return toStableSummary(inner.text);
      // Without agents, every node that is not down soon becomes unknown.
      if (name === 'health' && ['HEALTHY', 'IMPAIRED', 'UNKNOWN'].includes(inner?.state)) return '…';
      // The duration of an ongoing outage grows.
      if (inner?.isEndExact !== undefined && inner.endedAt === null)
        return { ...inner, durationSeconds: '…', summary: '…' };
      // These two repeat the first part of a message.
      if (['title', 'readError'].includes(name) && /^no manager of /.test(inner)) return '…';
      // The server's port is not stored data.
      if (name === 'webhookUrl') return new URL(inner).pathname;
      // Values of driver options are masked now; masking.slow.test.ts checks that.
      if (name === 'Options') return Object.keys(inner ?? {});
      if (/\.Options\./.test(inner?.path)) return inner.path;
      return unstableFields.has(name) && inner !== null ? '…' : inner;
    }),
  );

const toExpectedResponse = (query: string, recorded: any): unknown => {
  if (query.startsWith('query ServerVersion')) return { serverVersion: version };
  // No agent is connected, which may be the server's own fault, so it offers no recovery yet.
  if (/\brecoveryPlan\b/.test(query))
    return JSON.parse(JSON.stringify(recorded, (name, inner) => (name === 'recoveryPlan' ? null : inner)));
  if (!query.startsWith('query GitSources')) return recorded;
  // This server can read neither the cluster nor the repository, so it must not claim that a stack is synced.
  const gitSources = recorded.gitSources.map((source: { state: string }) =>
    source.state === 'SYNCED' ? { ...source, state: 'UNKNOWN' } : source,
  );
  return { gitSources };
};

/**
 * Declares the tests in the current suite.
 * @param name the fixture's folder, such as `8663e03` or `8663e03/postgres`.
 * @param install puts the release's data into the data folder, and returns the settings that the server needs
 * for it.
 */
export const testReleaseData = (
  name: string,
  install: (data: string) => Promise<NodeJS.ProcessEnv>,
): (() => { data: string; server: ServerProcess }) => {
  const release = readReleaseInfo(name);
  const responses = readRecordedResponses(name);
  const permissions = new Set<string>(
    responses.flatMap(({ data }: any) => data.permissions ?? []).map((permission) => permission.name),
  );
  const env = getReleaseClockEnv(name);
  let dir: string;
  let server: ServerProcess;
  let graphql: GraphQLRequester;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    Object.assign(env, await install(join(dir, 'data')));
    server = await startServer({ dir, env });
    graphql = createRequester(() => server.url, release.adminKey);
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  // Problems are not stored data: they depend on how long the server has run without its agents.
  // The same holds for the newest gaps, so release-machines.ts compares only the earlier ones.
  const stored = responses.filter(({ query }) => !/^query (Problems|ObservationGaps)/.test(query));
  it.each(stored.map((response) => [/\w+ (\w+)/.exec(response.query)?.[1], response] as const))(
    'gives the same response to the query %s',
    async (_, { query, variables, data }) => {
      expect(permissions.size).toBeGreaterThan(20);
      if (/\bdriftSince\b/.test(query)) await waitForFleetComparison(graphql);
      expect(toStableValue(await graphql(query, variables), permissions)).toEqual(
        toStableValue(toExpectedResponse(query, data), permissions),
      );
    },
  );

  it('has the complete audit log', async () => {
    await expectAuditLogIntact(graphql, name);
    expect(await readAudit(graphql, { action: 'restored' })).toEqual([]);
  });

  it('finds the refusals of the release, and marks the tokens of its joins as unknown', async () => {
    const records = await readAudit(graphql);
    expect(await readAudit(graphql, { isRefused: true, toSeq: (records.at(-1)?.seq ?? 0) + 1 })).toEqual(
      records.filter(({ phase, outcome }) => phase === 'DENIED' || outcome === 'REFUSED'),
    );
    const { joins, unknown } = await graphql(`{
      joins: nodeHistory(filter: { kinds: [JOINED] }) { edges { node { id action } } }
      unknown: nodeHistory(filter: { tokenFingerprints: ["unknown"] }) { edges { node { id action } } }
    }`);
    expect(unknown.edges.length).toBeGreaterThan(0);
    expect(unknown.edges).toEqual(joins.edges.filter(({ node }: any) => node.action !== 'initCluster'));
  });

  it('has a readable sentence for each record', async () => {
    const records = await readSummaries(graphql);
    expect(records.map(({ summary }) => summary)).toContainEqual(expect.stringMatching(/^added the label /));
    expect(findUnreadableSummaries(records)).toEqual([]);
  });

  it('reports who changed the nodes, from its audit log and its open maintenance', async () => {
    const { nodes } = await graphql(`{ nodes { edges { node {
      id hostname availability
      lastAvailabilityChange { new action actor { name } operation { id } }
      changes(first: 100) { edges { node { at path new actor { name } } } }
    } } } }`);
    const { auditLog } =
      await graphql(`{ auditLog(first: 100, filter: { phase: [OUTCOME, OBSERVED] }) { edges { node {
      at action actor { kind id name } targets { id } changes { path new }
    } } } }`);
    const records: Record<string, any>[] = auditLog.edges.map(({ node }: any) => node).toReversed();
    let compared = 0;
    for (const { node } of nodes.edges) {
      const recorded = records.flatMap(({ action, actor, targets, changes }) =>
        changes.flatMap(({ path, new: value }: any) => {
          const isExternal = action === 'nodeChanged' && targets[0]?.id === node.id;
          if (!isExternal && !path.startsWith(`${node.id}.`)) return [];
          return [{ path: path.replace(`${node.id}.`, ''), new: value, actor: { name: actor.name } }];
        }),
      );
      compared += recorded.length;
      // Since 0.2.0, a node also keeps the changes whose audit records were sealed.
      const listed = node.changes.edges
        .flatMap(({ node: { at, ...change } }: any) => (at >= records[0]?.at ? [change] : []))
        .toReversed();
      expect(listed.slice(0, recorded.length)).toEqual(recorded);
      if (node.availability !== 'ACTIVE') expect(node.lastAvailabilityChange?.new).toBe(node.availability);
      await readAudit(graphql, { target: node.hostname, cluster: release.cluster });
    }
    expect(compared).toBeGreaterThan(0);
    expect(nodes.edges.map(({ node }: any) => node.lastAvailabilityChange?.operation?.id)).toContain(
      release.openMaintenance,
    );
    const { actor } = records.find((record) => record.actor.kind === 'API_KEY') ?? {};
    expect(await readAudit(graphql, { actor: actor?.name })).toEqual(
      await readAudit(graphql, { actor: actor?.id }),
    );
  });

  it('lists the joins, the leave and the changes of its nodes in one history', async () => {
    const readHistory = async (filter: object): Promise<Record<string, any>[]> => {
      const { nodeHistory } = await graphql(
        `query($filter: NodeHistoryFilter) { nodeHistory(first: 100, filter: $filter) { edges { node {
          kind nodeId hostId machineName labelKey new reason action actor { id }
        } } } }`,
        { filter },
      );
      return nodeHistory.edges.map(({ node }: any) => node);
    };
    const { nodes } = await graphql('{ nodes { edges { node { id hostname } } } }');
    for (const { node } of nodes.edges)
      expect((await readHistory({ machines: [node.hostname] })).at(-1)).toMatchObject({
        kind: 'JOINED',
        nodeId: node.id,
        hostId: expect.any(String),
        machineName: node.hostname,
      });
    expect(await readHistory({ kinds: ['JOINED'], newValues: ['manager'] })).toHaveLength(3);
    expect(await readHistory({ kinds: ['LEFT'] })).toMatchObject([{ action: 'leaveSwarm', reason: 'sold' }]);
    const drains = await readHistory({ kinds: ['AVAILABILITY'], newValues: ['Drain'] });
    expect(drains.map(({ action }) => action)).toContain('rollMaintenance');
    expect(await readHistory({ actors: [drains[0]?.actor.id] })).toContainEqual(drains[0]);
    for (const entry of await readHistory({ kinds: ['LABEL'] }))
      expect(await readHistory({ labelKeys: [entry.labelKey] })).toContainEqual(entry);
  });

  it('derives the memberships of its hosts', async () => {
    const { hosts, nodes } = await graphql(`{
      hosts { edges { node { id swarm { localState } memberships { nodeId clusterId joinedAt leftAt hostname } } } }
      nodes { edges { node { id hostname joinedAt } } }
    }`);
    const memberships = hosts.edges.flatMap(({ node: host }: any) =>
      host.memberships.map((membership: object) => ({ ...membership, state: host.swarm.localState })),
    );
    expect(memberships).toHaveLength(nodes.edges.length);
    for (const { id, hostname, joinedAt } of nodes.edges.map(({ node }: any) => node))
      expect(memberships).toContainEqual(
        expect.objectContaining({
          nodeId: id,
          clusterId: release.cluster,
          hostname,
          joinedAt: new Date(joinedAt).toISOString(),
        }),
      );
    const left = memberships.filter(({ leftAt }: any) => leftAt !== null);
    expect(left).toMatchObject([{ state: 'INACTIVE' }]);
    expect(left[0].leftAt < release.endedAt).toBe(true);
  });

  it('verifies an audit log export that the release created', async () => {
    const data = join(dir, 'data');
    const sealed = readdirSync(join(data, 'sealed')).map((file) => join(data, 'sealed', file));
    const files = [...sealed, getReleaseFile(name, 'export.ndjson')];
    const verified = await runServerCommand([
      'verify-audit',
      '--server-key',
      join(data, 'server-key.pem'),
      ...files,
    ]);
    expect(verified).toMatchObject({ code: 0 });
  });

  it('accepts the same keys and sessions', async () => {
    const viewer = '{ viewer { name } }';
    expect((await createRequester(() => server.url, release.viewerKey)(viewer)).viewer).toEqual({
      name: 'screens',
    });
    const { body } = await postGraphQL(server.url, release.revokedKey, viewer);
    expect(body.errors?.[0]?.extensions?.code).toBe('UNAUTHENTICATED');
    const headers = { cookie: release.cookie, origin: getOrigin(server) };
    const { data } = await send(server, { key: null, body: JSON.stringify({ query: viewer }), headers });
    expect(data?.viewer).toEqual({ name: 'screens' });
  });

  const { stack } = release;
  if (stack)
    it('keeps the deployments of a stack, the key limited to it, and accounts', async () => {
      expect(await readOperation(graphql, stack.deployment)).toMatchObject({
        action: 'deployStack',
        state: 'SUCCEEDED',
        targets: expect.arrayContaining([expect.objectContaining({ name: `${stack.name}_web` })]),
      });
      const { viewer } = await createRequester(() => server.url, stack.key)('{ viewer { stacks } }');
      expect(viewer.stacks).toEqual([stack.name]);
      const headers = { cookie: await signIn(server, stack.account), origin: getOrigin(server) };
      const body = JSON.stringify({ query: '{ viewer { name } }' });
      expect((await send(server, { key: null, body, headers })).data?.viewer).toEqual({
        name: stack.account.name,
      });
    });

  const { overriddenCheck } = release;
  if (overriddenCheck)
    it('keeps the check that an operation has overridden', async () => {
      const { operation, check, reason } = overriddenCheck;
      expect(await readOperation(graphql, operation)).toMatchObject({ overrides: [check], reason });
    });

  const { usage } = release;
  if (usage)
    it('has the usage history', async () => {
      expect(usage.history.memoryPeaks).not.toEqual({});
      expect(await readUsageHistory(graphql, usage)).toEqual(usage.history);
    });

  testReleaseTeam(name, () => server);
  testReleaseAccess(name, () => server);
  testReleaseAccounts(name, () => server);
  testReleaseMachines(name, () => server);

  const { enrolment } = release;
  if (enrolment)
    it('enrols a host with an unused install command', async () => {
      const { host } = await enrolFakeAgent(server.agentUrl, createAgentKey(), enrolment.secret);
      const { enrolments } = await graphql('{ enrolments { id hostsLeft host { id name } } }');
      expect(enrolments).toContainEqual({
        id: enrolment.id,
        hostsLeft: 2,
        host: { id: host, name: 'to-come' },
      });
    });

  it('resumes from a cursor', async () => {
    const events = subscribeSse(
      server.url,
      release.adminKey,
      'subscription($after: String) { operationChanged(after: $after) { operation { id state } } }',
      { after: release.cursor },
    );
    await events.next(
      ({ operation }) => operation.id === release.endedOperation && operation.state === 'SUCCEEDED',
      'the end of the operation after the cursor',
    );
    events.stop();
    expect(events.errors).toEqual([]);
  });

  it('sends an old delivery again, signed with the old secret', async () => {
    const receiver = await startReceiver();
    try {
      const perform = createPerform(server.url, release.adminKey);
      const { id, secret, delivery } = release.webhook;
      await perform('updateWebhook', { id, url: receiver.url, enabled: true });
      await perform('redeliver', { delivery });
      const received = await receiver.waitFor('operation.failed');
      expect(received.id).toBe(delivery);
      const at = new Date(Number(received.headers['webhook-timestamp']) * 1_000);
      expect(received.headers['webhook-signature']).toBe(
        new Webhook(secret).sign(delivery, at, received.text),
      );
    } finally {
      await receiver.close();
    }
  });

  const { channel } = release;
  if (channel)
    it('notifies through a channel of the release, signed with the old secret', async () => {
      const receiver = await startReceiver();
      try {
        const perform = createPerform(server.url, release.adminKey);
        await perform('updateNotificationChannel', { id: channel.id, url: receiver.url, enabled: true });
        await perform('testNotificationChannel', { id: channel.id });
        const { id, headers, text } = await until(() => receiver.received[0], 'the notification arrives');
        const at = new Date(Number(headers['webhook-timestamp']) * 1_000);
        expect(headers['webhook-signature']).toBe(new Webhook(channel.secret).sign(id, at, text));
        await perform('updateNotificationChannel', { id: channel.id, enabled: false });
      } finally {
        await receiver.close();
      }
    });

  it('still has open operations open, and cancels one', async () => {
    const { openOperation, openMaintenance } = release;
    expect(await readOperation(graphql, openMaintenance)).toMatchObject({ endedAt: null });
    expect(await readOperation(graphql, openOperation)).toMatchObject({ endedAt: null });
    await startOperation(graphql, 'cancelOperation', { id: openOperation });
    await until(
      async () => /^CANCELL/.test((await readOperation(graphql, openOperation)).state),
      'the cancellation is stored',
    );
    // An operation whose command was sent waits two minutes for its agent, which never connects here.
    await server.stop();
    env.SKEP_CLOCK_SPEED = '50';
    await server.start();
    expect(await waitForOperation(graphql, openOperation)).toMatchObject({ state: 'CANCELLED' });
    expect(await readAudit(graphql, { operation: openOperation, phase: ['OUTCOME'] })).toHaveLength(1);
  });

  const { data } = release;
  if (data) it('resumes the open move, and says where the data is', () => expectMoveToFail(graphql, data));

  if (data?.unpinnedService)
    it('still refuses a drain that would start a service without its data', async () => {
      await server.stop();
      // The agent needs real time. The date must not fall behind the one that the fast clock has reached.
      delete env.SKEP_CLOCK_SPEED;
      env.TEST_CLOCK_AHEAD_MS = String(Number(env.TEST_CLOCK_AHEAD_MS) + 24 * 3_600_000);
      await server.start();
      const clockEnv = { ...getReleaseClockEnv(name), TEST_CLOCK_AHEAD_MS: env.TEST_CLOCK_AHEAD_MS };
      await expectDataProtected({ name, server, dir, clockEnv });
    });

  return () => ({ data: join(dir, 'data'), server });
};

// Queries by GET, which change nothing, are never cached, and give other sites nothing.
import { Client, fetchExchange } from '@urql/core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readLog } from '../../../lab/processes.ts';
import { listPostOnlyFields } from '../../../server/api/post-only-fields.ts';
import { schema } from '../../../server/api/schema.ts';
import { readAudit } from '../../support/audit-log.ts';
import { getOrigin, signIn } from '../../support/console-session.ts';
import { engines, enginesLabel } from '../../support/engines.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { listRootFields, needsArgs, selectAll } from '../access/selections.ts';
import { type RawRequest, type RawResponse, send } from './raw.ts';

describe(`GET (${enginesLabel})`, () => {
  let system: System;
  const canary = 'canary-51c7';

  const get = async (params: Record<string, string>, request: RawRequest = {}): Promise<RawResponse> => {
    const url = `${system.server.url}?${new URLSearchParams(params)}`;
    const response = await send({ url, adminKey: system.server.adminKey }, { method: 'GET', ...request });
    expect(response.headers.get('cache-control')).toBe('no-store');
    return response;
  };

  beforeAll(async () => {
    system = await startSystem({ engines, hosts: 1, env: { SKEP_LOG_LEVEL: 'debug' } });
    await system.formSwarm();
  });
  afterAll(() => system?.stop());

  it('serves urql with its default settings', async () => {
    const methods: unknown[] = [];
    const client = new Client({
      url: system.server.url,
      exchanges: [fetchExchange],
      fetchOptions: { headers: { authorization: `Bearer ${system.server.adminKey}` } },
      fetch: (url, options) => {
        methods.push(options?.method);
        return fetch(url, options);
      },
    });
    const query = 'query Count($text: String) { nodes(filter: { text: $text }) { totalCount } }';
    for (const [text, totalCount] of [
      [null, 1],
      [`${canary} & ü+`, 0],
      [null, 1],
    ] as const)
      expect(await client.query(query, { text })).toMatchObject({ data: { nodes: { totalCount } } });
    expect(methods).toEqual(['GET', 'GET', 'GET']);
  });

  it('every root field that it allows leaves the audit log as it is', async () => {
    const postOnly = listPostOnlyFields(schema);
    const fields = listRootFields('Query').filter(
      (field) => !needsArgs(field) && !postOnly.includes(`Query.${field.name}`),
    );
    expect(fields.length).toBeGreaterThan(30);
    const readOwnRecords = async () =>
      readAudit(system.graphql, { actor: (await system.graphql('{ viewer { id } }')).viewer.id });
    const before = await readOwnRecords();
    expect(before).not.toEqual([]);
    for (const { name, type } of fields) {
      const { status, data } = await get({ query: `{ ${name}${selectAll(type, { maxDepth: 1 })} }` });
      expect({ name, status, keys: Object.keys(data ?? {}) }).toEqual({ name, status: 200, keys: [name] });
    }
    expect(await readOwnRecords()).toEqual(before);
  });

  const create = 'createEnrolment(input: {}) { secret }';
  const scan = `scanHostKeys(url: "${canary}") { key }`;

  it.each([
    [{ query: `mutation { __typename ${create} }` }, /^a mutation/],
    [{ query: `query A { __typename } mutation B { ${create} }`, operationName: 'B' }, /^a mutation/],
    [{ query: 'subscription { nodeChanged { cursor } }' }, /^a subscription/],
    [{ query: `{ nodes: ${scan} }` }, /^scanHostKeys/],
    [
      { query: `{ ...a } fragment a on Query { ... { ...b } } fragment b on Query { ${scan} }` },
      /^scanHostKeys/,
    ],
    [{ query: `{ planFleet(document: "${canary}") { inSync } }` }, /^planFleet/],
    [{ query: '{ logs(service: "web") { before } }' }, /^logs/],
  ])('refuses %j and names POST', async (params, reason) => {
    const { status, headers, text } = await get(params);
    expect([status, headers.get('allow')]).toEqual([405, 'POST']);
    const [{ message }] = JSON.parse(text).errors;
    expect(message).toMatch(reason);
    expect(message).toMatch(/use POST$/);
    expect(text).not.toContain(canary);
    expect(await system.graphql('{ enrolments(onlyOpen: true) { id } }')).toEqual({ enrolments: [] });
  });

  it('runs the named query of a document that also has other operations', async () => {
    const query = `query A { __typename } mutation B { ${create} } query C { ...c } fragment c on Query { ${scan} }`;
    expect((await get({ query, operationName: 'A' })).data).toEqual({ __typename: 'Query' });
    expect(await get({ query })).toMatchObject({ status: 400, data: undefined });
  });

  it.each([
    { query: '{ __typename }', variables: `{${canary}` },
    { query: '{ __typename }', variables: '[]' },
    { query: '{ __typename }', extensions: canary },
    { query: '{ __typename }', variables: `${'{"a":'.repeat(33)}1${'}'.repeat(33)}` },
    { variables: '{}' },
  ] as Record<string, string>[])('refuses the parameters %j', async (params) => {
    const { status, codes, text } = await get(params);
    expect([status, codes]).toEqual([400, ['BAD_USER_INPUT']]);
    expect(text).not.toContain(canary);
  });

  it.each(['{ viewer {', '{ nosuch }'])('reports the invalid document %s as a POST does', async (query) => {
    const { status, text } = await send(system.server, { body: JSON.stringify({ query }) });
    expect(await get({ query })).toMatchObject({ status, text });
  });

  it('takes a session only from a script of its own origin, and otherwise acts as without one', async () => {
    const cookie = await signIn(system.server, { key: system.server.adminKey });
    const request = async (headers: Record<string, string>) => {
      const response = await get({ query: '{ viewer { role } }' }, { key: null, headers });
      const { date: _, ...otherHeaders } = Object.fromEntries(response.headers);
      return { ...response, headers: otherHeaders };
    };
    const ownScript = { 'sec-fetch-site': 'same-origin', 'sec-fetch-dest': 'empty' };
    expect((await request({ ...ownScript, cookie })).data).toEqual({ viewer: { role: 'ADMIN' } });
    for (const headers of [
      {},
      { origin: 'https://other.example' },
      { 'sec-fetch-site': 'same-site', 'sec-fetch-dest': 'empty' },
      { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'script' },
      { 'sec-fetch-site': 'none', 'sec-fetch-dest': 'document' },
      { 'sec-fetch-site': 'same-origin', 'sec-fetch-dest': 'image' },
      { origin: getOrigin(system.server), 'sec-fetch-dest': 'iframe' },
      { 'sec-fetch-site': 'same-site', authorization: 'Basic YTpi' },
    ] as Record<string, string>[]) {
      const response = await request({ ...headers, cookie });
      expect(response.status).toBe(401);
      expect(response).toEqual(await request(headers));
    }
    // Denials are recorded in order, so one of the requests above would come before this one.
    await get({ query: '{ __typename }' }, { key: 'skep_key_wrong' });
    const denials = await until(async () => {
      const records = await readAudit(system.graphql, { action: 'authenticate' });
      return records.length > 0 && records;
    }, 'the wrong key is recorded');
    expect(JSON.stringify(denials)).not.toContain('FORBIDDEN');
  });

  it('sends a browser that follows a link to GraphiQL, without the query', async () => {
    const response = await fetch(`${system.server.url}?query={__typename}`, {
      headers: { accept: 'text/html,*/*;q=0.8' },
      redirect: 'manual',
    });
    expect([response.status, response.headers.get('location')]).toEqual([302, '/graphiql']);
  });

  it('has written none of these URLs to the log', () => {
    const log = readLog(system.server.logPath);
    expect(log).not.toBe('');
    expect(log).not.toMatch(new RegExp(`${canary}|query=`));
  });
});

// The message of an internal error appears only in the log, over every transport, even if NODE_ENV is
// development.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { queryDatabase } from '../../support/database.ts';
import { transports } from '../../support/transports.ts';
import { until } from '../../support/until.ts';
import { graphqlTransports } from './both-transports.ts';

const expected = {
  message: 'an error in Skep; see the server’s log',
  extensions: { code: 'INTERNAL', retryable: false },
};

describe.each(['development', 'production', 'test'])('with NODE_ENV=%s', (environment) => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  let server: ServerProcess;
  /** The table is there under another name: what the server knows of its database is no longer true. */
  const rename = (from: string, to: string) => queryDatabase(dir, `ALTER TABLE "${from}" RENAME TO "${to}"`);

  beforeAll(async () => {
    server = await startServer({ dir, env: { NODE_ENV: environment } });
  });
  afterAll(async () => {
    await server.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  it.each(graphqlTransports)('a query’s error is masked over $way', async ({ request: graphql }) => {
    await rename('Enrolment', 'Gone');
    const { text, data } = await graphql(server, '{ enrolments { id } }');
    await rename('Gone', 'Enrolment');
    const response = JSON.parse(text);
    const [error] = (response.payload ?? response).errors;
    expect(error).toMatchObject(expected);
    expect(Object.keys(error.extensions).sort()).toEqual(['code', 'retryable']);
    expect(text).not.toMatch(/Gone|no such table|does not exist|[Pp]risma| at /);
    expect(data).toBeNull();
    const logged = () => readFileSync(server.logPath, 'utf8').includes('a request failed unexpectedly');
    await until(logged, 'the log has it');
  });

  it.each(transports)('a subscription’s error is masked over $transport', async ({ listen }) => {
    const graphql = createRequester(() => server.url, server.adminKey);
    const { eventCursor } = await graphql('{ eventCursor }');
    await graphql('mutation { cancelOperation(input: { id: "none" }) { state } }');
    // Those that a server wrote itself it has in memory: another one reads them from the table.
    await server.stop();
    await queryDatabase(dir, `UPDATE "Event" SET "afterJson" = '{ no JSON: canary'`);
    await server.start();
    const listener = listen(
      { server },
      `subscription { operationChanged(after: "${eventCursor}") { cursor operation { id } } }`,
    );
    await until(() => listener.errors.length > 0, 'it is reported');
    expect(listener.errors[0]).toMatchObject(expected);
    expect(JSON.stringify(listener.errors)).not.toMatch(/canary|JSON/);
    listener.stop();
  });
});

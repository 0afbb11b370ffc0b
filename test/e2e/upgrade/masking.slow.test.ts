// 8663e03 stored values of driver options, and parts of environment values in warnings. They are masked when read.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRequester } from '../../../lab/client.ts';
import { type ServerProcess, startServer } from '../../../lab/processes.ts';
import { secretMarker } from '../../fixtures/play-stack.ts';
import { postgresLacks } from '../../support/database.ts';
import { getReleaseClockEnv, readReleaseInfo, unpackRelease } from '../../support/releases.ts';
import { readAllEvents, readAllQueries } from '../../support/viewer-responses.ts';

const release = '8663e03';
const about = readReleaseInfo(release);

describe.skipIf(postgresLacks('a data folder to unpack'))(`values that ${release} stored`, () => {
  let dir: string;
  let server: ServerProcess;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'skep-'));
    unpackRelease(release, join(dir, 'data'));
    server = await startServer({ dir, env: getReleaseClockEnv(release) });
  });
  afterAll(async () => {
    await server?.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  const download = (format: string, key = about.adminKey): Promise<Response> =>
    fetch(new URL(`/audit/export?format=${format}`, server.url), {
      headers: { authorization: `Bearer ${key}` },
    });

  it('are in no query and no event', async () => {
    const reader = { url: server.url, key: about.viewerKey, cluster: about.cluster, dir };
    const [generation] = Buffer.from(about.cursor, 'base64url').toString().split(':');
    const events = await readAllEvents(reader, Buffer.from(`${generation}:0`).toString('base64url'));
    const responses = [...(await readAllQueries(reader)), ...events];
    expect(responses.filter(([, text]) => text.includes(secretMarker)).map(([source]) => source)).toEqual([]);
    expect(events.get('operationChanged')).toContain(
      'stack.yml:7: services.web.environment.CUT: a variable is not set',
    );
    expect(events.get('auditRecorded')).toContain('"splunk-token":"[redacted]"');
  });

  it('are masked in the CSV export', async () => {
    const csv = await (await download('csv')).text();
    expect(csv).toContain('splunk-token');
    expect(csv).not.toContain(secretMarker);
  });

  it('stay in the NDJSON export, which a viewer cannot get, and the audit log verifies', async () => {
    expect(await (await download('ndjson')).text()).toContain(`${secretMarker}_TOKEN`);
    expect((await download('ndjson', about.viewerKey)).status).toBe(403);
    expect(await createRequester(() => server.url, about.adminKey)('{ verifyAudit { ok } }')).toEqual({
      verifyAudit: { ok: true },
    });
  });
});

// Warnings before the server's certificate, or that of a node that stays down, expires.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { detectNodeCertificates } from '../../../../../server/features/monitoring/problems/detect-certificates.ts';
import type { Cluster } from '../../../../../server/swarm/clusters/cluster.ts';
import { createCertificate } from '../../../../support/certificate.ts';
import { startInProcessServer } from '../../../../support/in-process.ts';
import { securePost } from '../../../../support/secure-app.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

it('warns before the server’s certificate expires, until a renewed one is loaded', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'skep-'));
  const file = join(dir, 'tls.pem');
  let pem = await createCertificate(80, 10);
  writeFileSync(file, pem);
  const env = { SKEP_TLS_CERT: file, SKEP_TLS_KEY: file, SKEP_CLOCK_SPEED: '20' };
  const server = await startInProcessServer({ dir, web: null, env });
  onTestFinished(async () => {
    await server.stop();
    rmSync(dir, { recursive: true });
  });
  const graphql = async (query: string) =>
    (await securePost(server.app().url, pem, server.adminKey, query)).data ?? {};
  expect(await waitForProblem({ graphql }, 'SERVER_CERTIFICATE_EXPIRES')).toMatchObject({
    severity: 'WARNING',
    nextStep: { command: 'systemctl reload skep-server' },
  });
  // A short-lived certificate is not reported while its renewal is not overdue.
  pem = await createCertificate(3, 3);
  writeFileSync(file, pem);
  await server.app().renewCertificate();
  await waitForProblemToEnd({ graphql }, 'SERVER_CERTIFICATE_EXPIRES');
});

it('warns halfway to the earliest expiry of a node that is down', () => {
  const node = (id: string, state: string, hostId: string) =>
    [id, { id, hostname: id, hostId, status: { state }, downSince: '2026-01-01T00:00:00Z' }] as const;
  const nodes = new Map([
    node('down', 'DOWN', 'a'),
    node('replaced', 'DOWN', 'b'),
    node('new', 'READY', 'b'),
  ]);
  const cluster = { id: 'c', swarm: { spec: {} }, nodes } as unknown as Cluster;
  const detectOn = (day: string) => detectNodeCertificates(cluster, new Date(day));
  expect(detectOn('2026-01-09')).toEqual([]);
  expect(detectOn('2026-01-10')).toMatchObject([
    { cause: expect.stringContaining('between 2026-01-19 00:00 UTC and 2026-04-01 00:00 UTC') },
  ]);
  expect(detectOn('2026-04-02')).toMatchObject([{ what: 'the certificate of down has expired' }]);
});

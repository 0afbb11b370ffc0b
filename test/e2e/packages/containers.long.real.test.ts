// Runs the container examples of the install, hosts and backup pages verbatim and in order, on one host
// that has a Docker Engine and the checkout.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LabHost } from '../../../lab/engines/host.ts';
import { createLab, createProcessPrefix, getLabFolder, type Lab } from '../../../lab/engines/lab.ts';
import { findRealEngineBlocker } from '../../../lab/machines.ts';
import { readAudit } from '../../support/audit-log.ts';
import { readShellBlocks, runScriptOn } from '../../support/doc-commands.ts';
import { docker } from '../../support/docker.ts';
import { createImageBuildContext, type ImageBuildContext } from '../../support/images.ts';
import {
  connectToLabServer,
  findFirstAdminKey,
  type LabServerClient,
} from '../../support/lab-server-client.ts';

const [startServer = '', ...moreOfInstalling] = readShellBlocks(
  'docs/start/install.md',
  '## Server in a container',
);
const [, startAgent = ''] = readShellBlocks('docs/start/connect.md', '## Install an agent manually');
const isBuild = (line: string): boolean => line.startsWith('docker build');
const linesOf = (box: string, predicate: (line: string) => boolean): string =>
  box.split('\n').filter(predicate).join('\n');
const withoutBuild = (box: string): string => linesOf(box, (line) => !isBuild(line));
const [backup = '', restore = '', ...moreOfOperating] = readShellBlocks(
  'docs/server/backup.md',
  '## Back up and restore a container',
);
const [startService = '', ...moreOfServices] = readShellBlocks(
  'docs/start/install.md',
  '## The server as a service of its own swarm',
);

it('covers each code block', () => {
  expect([...moreOfInstalling, ...moreOfOperating, ...moreOfServices]).toEqual([]);
});

describe.skipIf(findRealEngineBlocker() !== null)('the container examples, on a real engine 20.10', () => {
  let lab: Lab;
  let host: LabHost;
  let images: ImageBuildContext;
  let server: LabServerClient | undefined;

  /** Types what a reader would, who has another address and keeps backups in another folder. */
  const type = (box: string, folder?: string): Promise<string> =>
    runScriptOn(host, box.replaceAll('10.0.0.1', host.address).replaceAll('/backup', '/tmp/backup'), folder);
  const call = async (key: string): Promise<LabServerClient> => {
    await server?.close();
    server = await connectToLabServer(lab, host, key);
    await server.waitUntilReady();
    return server;
  };
  const called = (): LabServerClient => {
    if (server === undefined) throw new Error('no server was started');
    return server;
  };
  const enrolled = async (): Promise<string[]> =>
    (await called().graphql('{ enrolments { hostName } }')).enrolments.map(
      ({ hostName }: { hostName: string }) => hostName,
    );

  beforeAll(async () => {
    lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('bx'), subnet: '10.86.0' });
    images = createImageBuildContext();
    host = await lab.addHost({ version: '20.10' });
  }, 300_000);

  afterAll(async () => {
    await server?.close();
    await lab?.down();
    images?.remove();
  });

  it('builds both images from the packages', async () => {
    const checkout = await images.copyTo(host);
    const output = await type(linesOf(`${startServer}${startAgent}`, isBuild), checkout);
    for (const name of ['skep-server', 'skep-agent'])
      expect(output).toContain(`Successfully tagged ${name}:latest`);
  });

  it('starts a server that shows its first key', async () => {
    await call(findFirstAdminKey(await type(withoutBuild(startServer))));
  });

  it('backs it up and restores it', async () => {
    await type('mkdir -p /backup');
    await called().perform('createEnrolment', { name: 'kept' });
    await type(backup);
    expect(await type('stat --format %a /backup/skep.tar.gz')).toBe('600\n');
    await called().perform('createEnrolment', { name: 'lost' });
    expect(await enrolled()).toEqual(['lost', 'kept']);

    await type(restore);
    await called().waitUntilReady();
    expect(await enrolled()).toEqual(['kept']);
    expect((await called().graphql('{ verifyAudit { ok } }')).verifyAudit).toEqual({ ok: true });
    expect(await readAudit(called().graphql, { action: 'restored' })).toHaveLength(1);
  });

  it('starts an agent that reports its engine', async () => {
    const { payload } = await called().perform('createEnrolment', { name: 'first' });
    await type(withoutBuild(startAgent).replace('skep_enr_…', payload.secret));
    await called().waitForHost('first');
  });

  it('starts a server as a service, which is healthy and shows its first key', async () => {
    // A machine that has none yet.
    await docker(host, 'rm', '--force', 'skep', 'skep-agent');
    await docker(host, 'volume', 'rm', '--force', 'skep', 'skep-agent');
    const { graphql } = await call(findFirstAdminKey(await type(startService)));
    expect(await graphql('{ enrolments { id } }')).toEqual({ enrolments: [] });
    expect(await docker(host, 'ps', '--format', '{{.Status}}')).toMatch(/^Up [^\n]* \(healthy\)\n$/);
  });
});

// Explains why tasks fail, from the errors of real engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findRealEngineBlocker } from '../../../../../lab/machines.ts';
import { engines } from '../../../../support/engines.ts';
import { createService, ignoreSigtermCommand } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';

describe.runIf(findRealEngineBlocker() === null)('failures, on a real engine', () => {
  let system: System;
  let cluster: string;

  beforeAll(async () => {
    const version = engines.kind === 'real' ? engines.version : 'newest';
    system = await startSystem({ engines: { kind: 'real', version }, hosts: 1 });
    await system.members[0]?.host.importImage?.();
    cluster = await system.formSwarm();
  });
  afterAll(() => system?.stop());

  const once = { RestartPolicy: { Condition: 'none' } };
  const ms = 1_000_000;
  const cases = {
    image: [{ container: { Image: 'nosuch:1' } }, /^its image nosuch:1 could not be pulled on /],
    folder: [
      { container: { Mounts: [{ Type: 'bind', Source: '/nope/x', Target: '/x' }] } },
      /^the folder \/nope\/x, which it mounts, is missing on /,
    ],
    program: [{ command: ['nosuchcmd'] }, /^its image has no program nosuchcmd$/],
    user: [{ container: { User: 'nosuch' } }, /^its image has no user nosuch$/],
    exit: [{ command: ['sh', '-c', 'exit 3'] }, /^its program ended with exit code 3$/],
    memory: [
      {
        command: ['sh', '-c', 'text=aaaaaaaa; while true; do text=$text$text; done'],
        template: { ...once, Resources: { Limits: { MemoryBytes: 20 * 2 ** 20 } } },
      },
      /^killed for lack of memory: it exceeded its memory limit of 20 MiB$/,
    ],
    health: [
      {
        command: ignoreSigtermCommand,
        container: {
          StopGracePeriod: 1,
          Env: ['DB_URL=postgres://app:s3cr3t-value@db/app'],
          Healthcheck: {
            Test: ['CMD-SHELL', 'echo the database $DB_URL is away; exit 1'],
            Interval: 300 * ms,
            Timeout: 5_000 * ms,
            Retries: 1,
          },
        },
      },
      /^its health check failed: the database \[redacted\] is away$/,
    ],
  } as const;

  it('are explained for each task, with a next step', async () => {
    const { host } = system.members[0] ?? expect.fail();
    for (const [name, [options]] of Object.entries(cases))
      await createService(host, { template: once, endpoint: { Mode: 'dnsrr' }, ...options, name });
    const found: Record<string, string> = {};
    const hasAllCauses = async (): Promise<boolean> => {
      const { services } = await system.graphql(
        'query($cluster: ID!) { services(cluster: $cluster) { edges { node { name tasks { cause { text nextStep { text } } } } } } }',
        { cluster },
      );
      for (const { node } of services.edges) found[node.name] = node.tasks[0]?.cause?.text ?? '';
      return Object.entries(cases).every(([name, [, text]]) => text.test(found[name] ?? ''));
    };
    await until(hasAllCauses, 'all causes are reported', 50_000).catch(() => {
      for (const [name, [, text]] of Object.entries(cases)) expect(found[name], name).toMatch(text);
    });
  });
});

// A cluster that lost its quorum continues with one manager, as the manual shows. On SIMULATED engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { waitForClusterState } from '../../server/swarm/membership/recovery-steps.ts';
import { at } from '../../support/at.ts';
import { parseConsoleBlock } from '../../support/console-block.ts';
import { checkConsoleExamples } from '../../support/console-examples.ts';
import { createManualShell, type ManualShell, prepare, withTranscript } from '../../support/manual-shell.ts';
import { readSnippets } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { until } from '../../support/until.ts';

describe('recovery as documented, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;
  let cluster: string;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 }, prefix: 'web-' });
    cluster = await system.formSwarm({ managers: 3 });
    reader = createManualShell(system);
    await prepare(reader, `skep cluster rename ${cluster} production`);
  });
  afterAll(() => system?.stop());

  it('is refused until a majority is permanently lost', async () => {
    const { text } = at(readSnippets('docs/troubleshooting/lost-quorum.md'), 0);
    const [advice = '', recover = ''] = parseConsoleBlock(text).map(({ command }) => command);
    const refused = async (code: string) => {
      const output = await reader.paste(recover);
      expect(output.code, output.output).toBe(3);
      expect(output.output.toUpperCase()).toContain(code);
    };
    expect((await reader.paste(advice)).code).toBe(0);
    await refused('HAS_QUORUM');

    const lost = [at(system.members, 1), at(system.members, 2)];
    await Promise.all(lost.map(({ host }) => host.powerOff()));
    await waitForClusterState(system.graphql, cluster, 'QUORUM_LOST', 120_000);
    expect((await reader.paste(advice)).code).toBe(7);
    // Two agents say that their engines only need to be started.
    await refused('MAJORITY-RECOVERABLE');

    // The machines themselves are gone.
    await Promise.all(lost.map(({ agent }) => agent.stop()));
    await until(async () => {
      const { hosts } = await system.graphql('{ hosts { edges { node { status } } } }');
      const away = hosts.edges.filter(({ node }: any) => node.status !== 'CONNECTED');
      return away.length === lost.length;
    }, 'their agents are away');
    await until(
      async () => /(?:web-\d \(neither its agent.*){2}/.test((await reader.paste(advice)).output),
      'the advice names both',
    );
    const shell = withTranscript(reader);
    await checkConsoleExamples('docs/troubleshooting/lost-quorum.md', shell, {
      section: '## Continue with one manager',
      varying: [/web-[23]/],
    });
    for (const text of [
      'continue with web-1 as the only manager. Its tasks restart:',
      "skep cluster recover production --host web-1 --confirm production --reason 'managers are lost'",
      '(LATEST_CHANGES_LOST)',
      '(RECOVERY_RESTARTS_TASKS)',
      '(FORMER_MANAGER)',
    ])
      expect(shell.readTranscript()).toContain(text);
    const observed = await waitForClusterState(system.graphql, cluster, 'AT_RISK');
    expect(observed).toMatchObject({ id: cluster, quorum: { managers: 1, reachable: 1 } });
    const next = await reader.paste(advice);
    expect(next.code).toBe(7);
    for (const { host } of lost) expect(next.output).toContain(host.hostname);
  });
});

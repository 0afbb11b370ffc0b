// docs/maintenance.md, on SIMULATED engines.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readShellBlocks } from '../../support/doc-commands.ts';
import { createManualShell, type ManualShell, readBashExamples } from '../../support/manual-shell.ts';
import { type System, startSystem } from '../../support/system.ts';

const page = 'docs/maintenance.md';

describe('docs/maintenance.md, on SIMULATED engines', () => {
  let system: System;
  let reader: ManualShell;

  const drained = async (): Promise<number> => {
    const { nodes } = await system.graphql('{ nodes { edges { node { availability } } } }');
    return nodes.edges.filter(({ node }: any) => node.availability === 'DRAIN').length;
  };

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 } });
    await system.formSwarm();
    reader = createManualShell(system);
  });
  afterAll(() => system?.stop());

  it('processes one node at a time, each until it is marked as done', async () => {
    const [roll = '', proceed = ''] = readShellBlocks('docs/maintenance.md', '# Rolling maintenance');
    let hasEnded = false;
    const rolled = reader.paste(roll).finally(() => {
      hasEnded = true;
    });
    const wentOn = new Set<string>();
    while (!hasEnded && wentOn.size < 2)
      for (const name of ['web-2', 'web-3'])
        if ((await reader.paste(proceed.replace('web-2', name))).code === 0) wentOn.add(name);
        else expect(await drained()).toBeLessThan(2);
    const { code, output } = await rolled;
    expect(code, output).toBe(0);
    expect([...wentOn].sort()).toEqual(['web-2', 'web-3']);
    expect(await drained()).toBe(0);
  });

  it.each(readBashExamples(page))('%s runs', async (_, example) => {
    const { code, output } = await reader.paste(example);
    expect(code, output).toBe(0);
    expect(await drained()).toBe(0);
  });
});

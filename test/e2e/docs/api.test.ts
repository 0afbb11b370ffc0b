// docs/api.md, on SIMULATED engines: a key, a query by curl, a mutation, and the subscription that shows it.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '../../support/at.ts';
import { createManualShell, readBashExamples } from '../../support/manual-shell.ts';
import { snippet } from '../../support/snippets.ts';
import { type System, startSystem } from '../../support/system.ts';
import { transports } from '../../support/transports.ts';
import type { Subscriber } from '../../support/ws-subscriber.ts';

describe('docs/api.md, on SIMULATED engines', () => {
  let system: System;
  let changes: Subscriber;

  beforeAll(async () => {
    system = await startSystem({ engines: { kind: 'simulated', version: '28.5', speed: 4 }, hosts: 1 });
    await system.formSwarm();
  });
  afterAll(async () => {
    changes?.stop();
    await system?.stop();
  });

  it.each(readBashExamples('docs/api.md'))('%s prints the nodes', async (_, example) => {
    const here = example.replace('https://skep.example.org/graphql', system.server.url);
    const { code, output } = await createManualShell(system).paste(here);
    expect(code, output).toBe(0);
    const { hostname } = at(system.members, 0).host;
    expect(output).toContain(`{"hostname":"${hostname}","role":"MANAGER","status":{"state":"READY"}}`);
  });

  it('a label is set, and the subscription shows it', async () => {
    const { eventCursor } = await system.graphql('{ eventCursor }');
    const { updateNodeLabels } = await system.graphql(snippet('docs/api.md', 'Label'), {
      node: at(system.members, 0).host.hostname,
    });
    expect(updateNodeLabels).toMatchObject({ state: 'SUCCEEDED', failure: null });
    // Subscribed afterwards: the cursor brings what was missed.
    const variables = { after: eventCursor };
    changes = at(transports, 0).listen(system, snippet('docs/api.md', 'Nodes'), variables);
    const event = await changes.next(({ operation }) => operation !== null, 'the change is shown');
    expect(event).toMatchObject({
      changes: [{ path: 'labels.disk', old: null, new: 'ssd' }],
      operation: { action: 'updateNodeLabels', reason: 'new disks' },
    });
  });
});

// Moves work with the agents of 0.4.0, which neither report images nor share one measurement between volumes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { extractReleaseProgram } from '../../../../support/releases.ts';
import { startMoveSwarm } from './fixture.ts';

it('moves two volumes, replaces a constraint, and says that a pull is not estimated', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-agent-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const swarm = await startMoveSwarm({
    engines: { kind: 'simulated', version: '20.10', speed: 10 },
    agentEntry: extractReleaseProgram('0.4.0', 'agent.cjs', folder),
  });
  onTestFinished(() => swarm.system.stop());
  const db = await swarm.startDatabase('db');
  await swarm.perform('updateService', { service: 'db', constraints: ['node.hostname==n2'] });

  const { failure, warnings } = await swarm.move('db', { replaceConstraints: true });
  expect(failure).toBeNull();
  expect(warnings.map(({ message }: { message: string }) => message).join('\n')).toMatch(
    /n3 may lack an image.*the estimate does not include[\s\S]*db loses the constraint/,
  );
  await db.waitForRow(swarm.target.host);
  await db.expectIntact(swarm.target.host);
});

// An agent that sees none of its host's files confirms a folder as local once it has the host's mount table.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startAutomaticPinFixture } from '../../../../support/automatic-pins.ts';
import { createService } from '../../../../support/services.ts';

it('pins a local folder after the agent is installed again, and no folder on NFS', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-root-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const swarm = await startAutomaticPinFixture({
    hosts: 2,
    agentEnv: () => ({ SKEP_AGENT_ALLOW: 'default,services:privileged', SKEP_AGENT_HOST_ROOT: root }),
  });
  onTestFinished(() => swarm.system.stop());
  await swarm.run('updateCluster', { protection: 'FULL' });
  for (const [name, Source] of Object.entries({ shared: '/mnt/nas/files', local: '/srv/files' })) {
    await createService(swarm.host, {
      name,
      container: { Mounts: [{ Type: 'bind', Source, Target: '/data' }] },
      template: { Placement: { Constraints: ['node.role==worker'] } },
    });
    await swarm.waitForProblem(name, 'UNPINNED_DATA', /mount table/);
  }

  mkdirSync(join(root, 'proc/1'), { recursive: true });
  writeFileSync(
    join(root, 'proc/1/mountinfo'),
    '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /mnt/nas rw - nfs4 nas:/x rw\n',
  );
  const { agent } = swarm.system.members[1] ?? expect.fail();
  await agent.stop();
  await agent.start();
  await swarm.waitUntilPinned('local');
  expect([await swarm.isPinned('shared'), await swarm.listProblems('shared')]).toEqual([false, []]);
}, 120_000);

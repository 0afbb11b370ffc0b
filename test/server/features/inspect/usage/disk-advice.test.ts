// The next step for a full disk deletes only what Skep has measured, and never the data of a service.
import fs from 'node:fs';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { createHostRoot, gib } from '../../../../../lab/simulated/host-root.ts';
import { at } from '../../../../support/at.ts';
import { callDocker } from '../../../../support/docker.ts';
import { createService } from '../../../../support/services.ts';
import { type System, startSystem } from '../../../../support/system.ts';
import { until } from '../../../../support/until.ts';
import { getSimulatedEngine, writeVolume } from '../../../../support/volumes.ts';
import { waitForProblem, waitForProblemToEnd } from '../../../../support/wait-for-problem.ts';

const root = createHostRoot();
const emptyDisk = { type: 0, bsize: gib, blocks: 100, bfree: 99, bavail: 99, files: 100, ffree: 99 };
let disk = emptyDisk;
let system: System;

beforeAll(async () => {
  const { statfs } = fs.promises;
  // The agent runs in this process.
  vi.spyOn(fs.promises, 'statfs').mockImplementation(async (path) =>
    String(path).startsWith(root.path) ? disk : statfs(path),
  );
  system = await startSystem({
    engines: { kind: 'simulated', version: '28.5', speed: 10 },
    hosts: 1,
    agentEnv: () => ({ SKEP_AGENT_HOST_ROOT: root.path }),
  });
  await system.formSwarm();
});
afterAll(async () => {
  await system?.stop();
  vi.restoreAllMocks();
  fs.rmSync(root.path, { recursive: true });
});

/** Fills the disk until the test ends. */
const fillDisk = (fields: Partial<typeof emptyDisk>): void => {
  disk = { ...emptyDisk, ...fields };
  onTestFinished(async () => {
    disk = emptyDisk;
    await waitForProblemToEnd(system, 'DISK_FULL');
  });
};

const readStepForVolume = async (name: string): Promise<string> => {
  const { host } = at(system.members, 0);
  getSimulatedEngine(host).disk.volumes.set(name, { bytes: 90 * gib });
  onTestFinished(() => void getSimulatedEngine(host).disk.volumes.delete(name));
  fillDisk({ bfree: 2, bavail: 2 });
  return (await waitForProblem(system, 'DISK_FULL', ({ cause }) => cause.includes(name))).nextStep.command;
};

it('offers to remove a volume that nothing needs', async () => {
  expect(await readStepForVolume('dump')).toMatch(/^skep host prune \S+ --volumes dump$/);
});

it('does not offer to remove the volume of a service that has no container', async () => {
  const { host } = at(system.members, 0);
  writeVolume(host, 'rows', { rows: '1' });
  const Mounts = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  const id = await createService(host, { name: 'db', replicas: 0, container: { Mounts } });
  onTestFinished(async () => void (await callDocker(host, 'DELETE', `/services/${id}`)));
  await until(async () => (await system.graphql('{ service(id: "db") { id } }')).service, 'Skep knows db');
  expect(await readStepForVolume('rows')).toMatch(/^skep host df /);
});

it('shows how to find what uses the inodes, because Skep does not know', async () => {
  fillDisk({ ffree: 1 });
  const { what, nextStep } = await waitForProblem(system, 'DISK_FULL');
  expect(what).toContain('inode table');
  expect(nextStep.command).toMatch(/^du --inodes /);
});

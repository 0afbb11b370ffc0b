// Starts a round of the model test of protection: new services, each with its data on one worker.
import { expect } from 'vitest';
import { callDocker } from '../../../support/docker.ts';
import type { Random } from '../../../support/random.ts';
import { createService, gracefulCommand, removeServices } from '../../../support/services.ts';
import type { Member } from '../../../support/system.ts';
import { until } from '../../../support/until.ts';
import { type Lab, writeRow } from '../lab.ts';
import { getHostname } from '../model.ts';

export type Level = 'DATA' | 'FULL';

export const serviceKinds = ['replicated', 'global', 'periodic'] as const;

/** Its volume and the node label that it requires have its name. */
export type DataService = {
  kind: (typeof serviceKinds)[number];
  id: string;
  name: string;
  /** The worker on which it first ran. */
  home: Member;
  /** The workers that have its rows. Only a global service gets further ones. It is empty after a deletion. */
  workersWithRows: Set<Member>;
};

export type Round = {
  lab: Lab;
  random: Random;
  level: Level;
  services: DataService[];
  /** At most one worker is powered off at a time. */
  failed: Member | null;
  /** More than half of a node's memory. The replicated service reserves it. */
  reservation: { Reservations: { MemoryBytes: number } };
  /** A task is checked once, because later changes say nothing about its start. */
  checkedTaskIds: Set<string>;
};

export const toLabelConstraint = (name: string): string => `node.labels.${name}==y`;

export const powerOff = async (round: Round, member: Member): Promise<void> => {
  round.failed = member;
  await Promise.all([member.agent.end(), member.host.powerOff()]);
  await round.lab.waitForNode(member, 'DOWN');
};

export const powerOn = async (round: Round): Promise<void> => {
  const { failed, lab } = round;
  if (!failed) return;
  await failed.host.start();
  await failed.agent.start();
  await lab.waitForNode(failed, 'READY');
  round.failed = null;
};

const settings = {
  replicated: {},
  global: { mode: { Global: {} } },
  periodic: { command: ['sh', '-c', 'sleep 1; exit 0'], labels: { 'skep.kind': 'periodic' } },
};

/** The preview of a new service scans the hosts, which Skep otherwise does a moment after a task has changed. */
export const scanForVolume = async (lab: Lab, source: string): Promise<boolean> => {
  const mounts = [{ type: 'VOLUME', source, target: '/data' }];
  const input = { name: 'preview', image: 'bb:1', resolveImage: false, mounts, dryRun: true };
  const { warnings } = await lab.perform('createService', input);
  return warnings.some(({ code, message }) => code === 'LOCAL_DATA' && message.includes(`volume ${source}`));
};

const startService = async (
  { lab, level, reservation }: Pick<Round, 'lab' | 'level' | 'reservation'>,
  { kind, name, home }: Pick<DataService, 'kind' | 'name' | 'home'>,
): Promise<DataService> => {
  await callDocker(home.host, 'POST', '/volumes/create', { Name: name });
  writeRow(home, 'first', name);
  await lab.succeed('updateNodeLabels', { nodes: [getHostname(home)], set: [{ key: name, value: 'y' }] });
  const id = await createService(lab.manager, {
    name,
    command: gracefulCommand,
    container: { Mounts: [{ Type: 'volume', Source: name, Target: '/data' }] },
    template: {
      Placement: { Constraints: [toLabelConstraint(name)] },
      RestartPolicy: { Condition: 'any', Delay: kind === 'periodic' ? 30e9 : 1e8 },
      ...(kind === 'replicated' && { Resources: reservation }),
    },
    updateConfig: { Parallelism: 1, Monitor: 1e8 },
    ...settings[kind],
  });
  await until(
    async () => {
      const { service } = await lab.system.graphql(
        `{ service(id: "${id}") { constraints data { source } tasks { state } } }`,
      );
      // A global service gets neither a home nor a pin.
      if (kind === 'global')
        return (
          service.tasks.some(({ state }: { state: string }) => state === 'RUNNING') &&
          scanForVolume(lab, name)
        );
      expect(service.data).toEqual([{ source: name }]);
      return level === 'DATA' || kind === 'periodic' || service.constraints.join().includes('skep.pin.');
    },
    `Skep knows the data of ${name}, and has added its automatic pin if it gets one`,
    90_000,
    100,
  );
  return { kind, id, name, home, workersWithRows: new Set([home]) };
};

export const startRound = async (lab: Lab, random: Random, level: Level, number: number): Promise<Round> => {
  await removeServices(lab.manager);
  await until(async () => {
    const { services } = await lab.system.graphql('{ services { totalCount } }');
    return services.totalCount === 0;
  }, 'no service is left');
  await lab.succeed('updateCluster', { protection: level });
  await lab.succeed('setNodeAvailability', { nodes: lab.workers.map(getHostname), availability: 'ACTIVE' });
  const [node] = await callDocker<{ Description: { Resources: { MemoryBytes: number } } }[]>(
    lab.manager,
    'GET',
    '/nodes',
  );
  const reservation = {
    Reservations: { MemoryBytes: Math.round(0.6 * (node?.Description.Resources.MemoryBytes ?? 0)) },
  };
  const services = await Promise.all(
    serviceKinds.map((kind) =>
      startService(
        { lab, level, reservation },
        { kind, name: `${kind}${number}`, home: random.pick(lab.workers) },
      ),
    ),
  );
  return { lab, random, level, services, failed: null, reservation, checkedTaskIds: new Set() };
};

// The steps of the model test of data.
import { expect } from 'vitest';
import { at } from '../../support/at.ts';
import { gracefulCommand } from '../../support/services.ts';
import type { Member } from '../../support/system.ts';
import { until } from '../../support/until.ts';
import { service, volume, writeRow } from './lab.ts';
import { getHostname, listStaleHostnames, type Model, readSkepState } from './model.ts';

type Step = { isPossible(model: Model): boolean; play(model: Model): Promise<void> };

const pickOtherWorker = ({ lab, random, home, failed }: Model): Member =>
  random.pick(lab.workers.filter((worker) => worker !== home && worker !== failed));

const isHomeUp = ({ home, failed }: Model): boolean => home !== failed;
const runsAtHome = ({ writer, home }: Model): boolean => writer === home;
const runsElsewhere = ({ writer, home }: Model): boolean => writer !== null && writer !== home;
const canRunAnywhere = ({ isPinned, constrainedTo }: Model): boolean => !isPinned && !constrainedTo;

const scale = ({ lab }: Model, replicas: number): Promise<void> =>
  lab.succeed('scaleService', { services: [{ service, replicas }] });

export const deploy = async (model: Model, constrainedTo: Member | null = null): Promise<void> => {
  const constraints = [
    'node.role==worker',
    ...(constrainedTo ? [`node.hostname==${getHostname(constrainedTo)}`] : []),
  ];
  const db = {
    image: 'bb:1',
    command: gracefulCommand,
    environment: { RELEASE: String(model.random.next()) },
    volumes: ['rows:/data'],
    deploy: {
      replicas: 1,
      endpoint_mode: 'dnsrr',
      placement: { constraints },
      restart_policy: { delay: '100ms' },
      update_config: { monitor: '100ms' },
    },
  };
  const files = [{ name: 'stack.yml', content: JSON.stringify({ services: { db }, volumes: { rows: {} } }) }];
  await model.lab.succeed('deployStack', { stack: 'shop', files, resolveImage: 'NEVER' });
  Object.assign(model, { constrainedTo, isStopped: false });
};

const move = async (model: Model): Promise<void> => {
  const { lab } = model;
  const target = pickOtherWorker(model);
  const input = { service, to: getHostname(target) };
  const { failure } = await lab.perform('moveService', { ...input, dryRun: true });
  if (failure) {
    expect(failure.message).toMatch(/has a (stale copy of the )?volume/);
    const command = failure.nextSteps[0]?.command ?? '';
    // Once data was given up, a copy may have rows that the home lacks, so its deletion may need an override.
    const removal = model.hasGivenUpData ? `${command} --override local-data --reason 'given up'` : command;
    await (command.startsWith('skep ') ? lab.runCommand(removal) : lab.eraseVolume(target));
  }
  const listUnused = async (mutation: string, fields: object): Promise<unknown[]> =>
    (await lab.perform(mutation, { ...fields, dryRun: true })).warnings.filter(
      ({ code }) => code === 'UNUSED_DATA',
    );
  if (!failure)
    expect(await listUnused('moveService', input)).toEqual(await listUnused('pinService', { service }));
  await lab.succeed('moveService', input);
  Object.assign(model, { home: target, isPinned: true });
};

/** Docker chooses the replica that stays, and the rows of that replica are the ones to keep. */
const scaleUpAndDown = async (model: Model): Promise<void> => {
  const { lab } = model;
  const override = model.hasGivenUpData ? { override: ['LOCAL_DATA'], reason: 'given up' } : {};
  for (const node of await listStaleHostnames(lab))
    await lab.succeed('removeStaleVolume', { volume, node, ...override });
  await scale(model, 2);
  const added = at(
    (await lab.waitForTasks(2, null)).filter((worker) => worker !== model.home),
    0,
  );
  writeRow(added, 'second replica');
  await until(
    async () => {
      // The replica may start away from the volume that an earlier second replica has left.
      const { data } = await readSkepState(lab);
      if (data.some(({ movedTo }) => movedTo)) await lab.succeed('acceptDataMove', { service });
      const { failure } = await lab.perform('moveService', { service, dryRun: true });
      expect(failure?.message).toMatch(new RegExp(`has data on several nodes: .*${getHostname(added)}`));
      return true;
    },
    'Skep names the data of both replicas',
    30_000,
    100,
  );
  await scale(model, 1);
  const unused = (await lab.waitForTasks(1, null)).includes(added) ? model.home : added;
  if (unused === model.home) model.home = null;
  const { warnings } = await lab.perform('pinService', { service, dryRun: true });
  expect(warnings.find(({ code }) => code === 'UNUSED_DATA')?.message).toContain(getHostname(unused));
};

export const steps = {
  deploy: { isPossible: (model) => !model.isPinned || isHomeUp(model), play: (model) => deploy(model) },
  deployElsewhere: {
    isPossible: ({ isPinned }) => !isPinned,
    play: (model) => deploy(model, pickOtherWorker(model)),
  },
  recreate: {
    isPossible: ({ failed }) => !failed,
    play: async (model) => {
      await model.lab.succeed('removeService', { service });
      await deploy(model);
    },
  },
  pin: {
    isPossible: (model) => canRunAnywhere(model) && !model.substitute,
    play: async (model) => {
      await model.lab.succeed('pinService', { service });
      model.isPinned = true;
    },
  },
  unpin: {
    isPossible: (model) => model.isPinned && isHomeUp(model),
    play: async (model) => {
      await model.lab.succeed('unpinService', { service });
      model.isPinned = false;
    },
  },
  move: { isPossible: (model) => isHomeUp(model) && !model.substitute && !model.constrainedTo, play: move },
  stop: {
    isPossible: ({ writer }) => writer !== null,
    play: async (model) => {
      await scale(model, 0);
      model.isStopped = true;
    },
  },
  start: {
    isPossible: (model) => model.isStopped && (!model.failed || canRunAnywhere(model)),
    play: async (model) => {
      await scale(model, 1);
      model.isStopped = false;
    },
  },
  scaleUpAndDown: {
    isPossible: (model) => runsAtHome(model) && canRunAnywhere(model) && !model.failed,
    play: scaleUpAndDown,
  },
  failHost: {
    isPossible: ({ failed }) => !failed,
    play: async (model) => {
      const failed = model.writer ?? model.random.pick(model.lab.workers);
      model.failed = failed;
      await Promise.all([failed.agent.end(), failed.host.powerOff()]);
      await model.lab.waitForNode(failed, 'DOWN');
    },
  },
  startHost: {
    isPossible: ({ failed }) => failed !== null,
    play: async (model) => {
      const { failed, lab } = model;
      if (!failed) return;
      await failed.host.start();
      await failed.agent.start();
      await lab.waitForNode(failed, 'READY');
      model.failed = null;
    },
  },
  followWayBack: {
    isPossible: (model) => runsElsewhere(model) && isHomeUp(model),
    play: async (model) => {
      await model.lab.runCommand(at((await readSkepState(model.lab)).problems, 0).nextStep.command);
      Object.assign(model, { isPinned: true, constrainedTo: null });
    },
  },
  giveUpData: {
    isPossible: runsElsewhere,
    play: async (model) => {
      await model.lab.runCommand(at((await readSkepState(model.lab)).problems, 0).alternativeStep.command);
      model.home = null;
    },
  },
  /** The host joins again with the volume that was given up. */
  decommissionWithoutData: {
    isPossible: (model) => runsAtHome(model) && canRunAnywhere(model) && !model.failed,
    play: async (model) => {
      const { lab, home } = model;
      await lab.succeed('decommissionNodes', {
        nodes: [getHostname(home)],
        moveData: true,
        leaveData: [service],
      });
      await lab.waitForTasks(1, null);
      await lab.succeed('joinHosts', { hosts: [{ host: home?.hostId }], availability: 'ACTIVE' });
      model.home = null;
    },
  },
} satisfies Record<string, Step>;

// Runs one set of tests against every engine: the simulated one in each version, real ones, and a mixed swarm.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { findRealEngineBlocker } from '../../../lab/engines/can-run.ts';
import { createLab, createProcessPrefix, getLabFolder } from '../../../lab/engines/lab.ts';
import { type EngineVersion, engineVersions, isEngineVersion } from '../../../lab/engines/packages.ts';
import type { LabHost } from '../../../lab/host.ts';
import { toSimulatedVersion } from '../../../lab/machines.ts';
import type { Transition } from '../../../lab/simulated/model.ts';
import { createWorld, type SimulatedWorld } from '../../../lab/simulated/world.ts';
import { createEngineClient, type EngineClient } from './engine-client.ts';

/** The speed factor of the simulation. Events keep the order that they have in real time. */
const SPEED = 10;
const SUBNET = '10.91.0';
/** The first real engine of a version may have to be unpacked. */
const OPEN_LIMIT_MS = 600_000;

/** One machine of a test, with a client of its engine. */
export type Member = { readonly host: LabHost; readonly api: EngineClient };

/** Three machines outside of any swarm. */
export type ContractLab = {
  /** @param index 1, 2 or 3; in the mixed swarm these are the newest version, 26.1 and 20.10. */
  member(index: 1 | 2 | 3): Member;
  /** Returns whether the engine has the error messages of 23.0 and later. */
  isStrict(member: Member): boolean;
  /** Runs `action` while simulated engines postpone a transition. Real ones take their own, much longer time. */
  whileHolding(transition: Transition, action: () => Promise<void>): Promise<void>;
};

type Provider = {
  readonly name: string;
  /** The value of SKEP_ENGINES that selects it. */
  readonly choice: string;
  readonly versions: readonly EngineVersion[];
};

type OpenLab = { hosts: readonly LabHost[]; world?: SimulatedWorld; close: () => Promise<void> };

const VERSIONS: readonly (readonly [string, readonly EngineVersion[]])[] = [
  ['20.10', ['20.10', '20.10', '20.10']],
  ['26.1', ['26.1', '26.1', '26.1']],
  ['newest', ['newest', 'newest', 'newest']],
  ['mixed', ['newest', '26.1', '20.10']],
];

const listProviders = (): Provider[] => {
  const requested = process.env.SKEP_ENGINES?.split(',').map((choice) => choice.trim());
  const all = VERSIONS.flatMap(([name, versions]) => [
    { name: `simulated ${name}`, choice: 'simulated', versions },
    { name: `real ${name}`, choice: name, versions },
  ]);
  // The newest engine can also be named by its number.
  const numbered = (requested ?? [])
    .filter(isEngineVersion)
    .filter((version) => !engineVersions.includes(version))
    .map((version) => ({ name: `real ${version}`, choice: version, versions: [version, version, version] }));
  return [...all.filter(({ choice }) => !requested || requested.includes(choice)), ...numbered];
};

const openSimulated = async (versions: readonly EngineVersion[]): Promise<OpenLab> => {
  const dir = await mkdtemp(join(tmpdir(), 'skep-contract-'));
  const world = createWorld({ speed: SPEED });
  const hosts = await Promise.all(
    versions.map((version, index) =>
      world.addEngine({
        hostname: `ct${index + 1}`,
        address: `${SUBNET}.${index + 1}`,
        socketPath: join(dir, `${index + 1}.sock`),
        version: toSimulatedVersion(version),
      }),
    ),
  );
  return {
    hosts,
    world,
    close: async () => {
      await world.close();
      await rm(dir, { recursive: true });
    },
  };
};

const openReal = async (versions: readonly EngineVersion[]): Promise<OpenLab> => {
  const lab = createLab({ dir: getLabFolder(), prefix: createProcessPrefix('ct'), subnet: SUBNET });
  try {
    const hosts = await Promise.all(
      versions.map((version, index) =>
        lab.addHost({ version, index: index + 1, hostname: `ct${index + 1}` }),
      ),
    );
    return { hosts, close: lab.down };
  } catch (error) {
    await lab.down();
    throw error;
  }
};

/**
 * Defines the tests once for each engine that SKEP_ENGINES selects (a comma-separated list of simulated,
 * 20.10, 26.1, newest and mixed; all by default). The tests of one engine run in order and share its three
 * machines. A real engine that cannot run here is skipped with the reason, or fails if CI is `true`.
 */
export const describeContract = (subject: string, define: (lab: ContractLab) => void): void => {
  for (const { name, choice, versions } of listProviders()) {
    const skipReason = choice === 'simulated' ? null : findRealEngineBlocker();
    if (skipReason !== null && process.env.CI === 'true') {
      test(`${name}: ${subject}`, () => {
        throw new Error(skipReason);
      });
      continue;
    }
    const title = `${name}: ${subject}${skipReason === null ? '' : ` (${skipReason})`}`;
    describe(title, { skip: skipReason !== null }, () => {
      let openLab: OpenLab | undefined;
      const members: Member[] = [];
      beforeAll(async () => {
        openLab = await (choice === 'simulated' ? openSimulated(versions) : openReal(versions));
        for (const host of openLab.hosts) members.push({ host, api: createEngineClient(host.socketPath) });
      }, OPEN_LIMIT_MS);
      afterAll(async () => {
        for (const { api } of members) api.close();
        await openLab?.close();
      }, OPEN_LIMIT_MS);
      define({
        member: (index) => {
          const member = members[index - 1];
          if (!member) throw new Error(`there is no machine ${index} yet: call member() inside a test`);
          return member;
        },
        isStrict: ({ host }) => host.version !== '20.10',
        whileHolding: async (transition, action) => {
          const release = openLab?.world?.hold(transition);
          try {
            await action();
          } finally {
            release?.();
          }
        },
      });
    });
  }
};

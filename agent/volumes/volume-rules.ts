// What the agent refuses to export, overwrite or remove, whatever the server asks.
import type { FailureCode } from '../../protocol/messages.ts';
import type { VolumeDetails } from '../../protocol/results/volumes.ts';
import { CommandFailure } from '../commands/failure.ts';
import type { Engine } from '../engine/engine.ts';
import type { EngineInfo } from '../engine/engine-schemas.ts';
import { volumeFolder } from './holders.ts';
import { hasUsernsRemap } from './inspect-volumes.ts';

/** The files of a server's and of an agent's folder. One name is not enough: MySQL has a server-key.pem too. */
const skepFiles = [
  ['generation.json', 'server-key.pem'],
  ['membership.json', 'agent.key'],
] as const;

export const refuse = (code: FailureCode, message: string): CommandFailure =>
  new CommandFailure('REFUSED', code, message);

const refuseSkepData = (): CommandFailure => refuse('VOLUME_UNSUPPORTED', 'it holds Skep’s own data');

/** Drivers and options can make a volume any folder of the host, or storage that other hosts use. */
export function assertPlainAndIdle({ driver, hasOptions, isSkepData, containers }: VolumeDetails): void {
  if (driver !== 'local') throw refuse('VOLUME_UNSUPPORTED', `it has the driver ${driver}`);
  if (hasOptions) throw refuse('VOLUME_UNSUPPORTED', 'it has driver options');
  if (isSkepData) throw refuseSkepData();
  const running = containers.find(({ isRunning }) => isRunning);
  if (running) throw refuse('IN_USE', `the running container ${running.name} uses it`);
}

export function assertNoUsernsRemap(info: EngineInfo): void {
  if (hasUsernsRemap(info))
    throw refuse('VOLUME_UNSUPPORTED', 'the engine uses userns-remap, so a copy would have other owners');
}

/** Finds Skep's keys also in a volume that no container mounts any more. */
export async function assertNoSkepFiles(engine: Engine, holder: string): Promise<void> {
  const exists = (file: string): Promise<boolean> => engine.hasFile(holder, `/${volumeFolder}/${file}`);
  for (const [first, second] of skepFiles)
    if ((await exists(first)) && (await exists(second))) throw refuseSkepData();
}

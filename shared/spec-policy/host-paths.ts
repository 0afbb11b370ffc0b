// Folders of a host that no task should reach, and how a path is compared with them.
import { normalize } from 'node:path';

/**
 * Who has one of these, anything inside, or a folder that it lies in, has the engine or the agent: a right of its own.
 * A task may land on any host, so they are judged by how they are written, with the usual places
 * of every host; `/proc` leads everywhere.
 */
export const enginePaths = [
  '/run/docker.sock',
  '/run/docker',
  '/run/containerd',
  '/var/lib/docker',
  '/var/lib/containerd',
  '/var/lib/skep',
  '/var/lib/skep-agent',
  '/var/lib/private/skep',
  '/var/lib/private/skep-agent',
  '/proc',
];

/** As the path is written, without what means nothing; `/var/run` is `/run` on every Linux of today. */
export function canonical(path: string): string {
  const plain = normalize(`/${path}`)
    .replace(/^\/+/, '/')
    .replace(/(.)\/$/, '$1');
  return plain === '/var/run' || plain.startsWith('/var/run/') ? plain.slice('/var'.length) : plain;
}

function isWithin(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
}

/** Whether one of them is the other, or lies in it. */
export function overlap(one: string, other: string): boolean {
  return isWithin(one, other) || isWithin(other, one);
}

/** Whether access to an absolute path of a host gives control of its engine or agent. */
export type EnginePathTest = (path: string) => boolean;

export const isEnginePath: EnginePathTest = (path) =>
  enginePaths.some((place) => overlap(place, canonical(path)));

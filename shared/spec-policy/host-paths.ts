// The host paths that tasks should not reach, and helpers to compare a path with them.
import { normalize } from 'node:path';
import { hasTemplate } from './templates.ts';

/**
 * Access to one of these paths, to anything inside it or to a parent folder gives control of the engine or
 * the agent, so it needs a separate permission. A task may be scheduled on any host, so paths are compared as
 * written, against the default locations. `/proc` gives access to everything.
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

/** Normalizes a path without touching the file system. `/var/run` is `/run` on every current Linux. */
export function canonicalizePath(path: string): string {
  const normalized = normalize(`/${path}`)
    .replace(/^\/+/, '/')
    .replace(/(.)\/$/, '$1');
  return normalized === '/var/run' || normalized.startsWith('/var/run/')
    ? normalized.slice('/var'.length)
    : normalized;
}

export function hasParentSegment(path: string): boolean {
  return path.split('/').includes('..');
}

/**
 * Returns how to write a path so that it can be approved, or null if it can. A template, a relative path or `..` can
 * lead anywhere.
 */
export function findPathRemedy(path: string, subject: string): string | null {
  if (hasTemplate(path)) return `write ${subject} without a template`;
  if (!path.startsWith('/')) return `write ${subject} as an absolute path`;
  return hasParentSegment(path) ? `write ${subject} without ..` : null;
}

export function isWithin(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
}

/** Whether the paths are equal or one contains the other. */
export function pathsOverlap(a: string, b: string): boolean {
  return isWithin(a, b) || isWithin(b, a);
}

/** Whether access to an absolute path of a host gives control of its engine or agent. */
export type EnginePathTest = (path: string) => boolean;

export const isEnginePath: EnginePathTest = (path) =>
  enginePaths.some((enginePath) => pathsOverlap(enginePath, canonicalizePath(path)));

// The pure logic of a rotation: the name of the new version, and a service's file references after the
// switch.
import { Failure } from '../../platform/failure.ts';
import {
  maxNameLength,
  type SecretOrConfig,
  type SecretOrConfigKind,
  secretOrConfigKinds,
} from '../secrets/secret-or-config.ts';
import type { FileReferenceInput } from './options.ts';
import type { Service } from './swarm-service.ts';

/**
 * Returns the first free name after the old one in the series `db-password`, `db-password-v2`,
 * `db-password-v3`, …
 * @throws Failure BAD_USER_INPUT if that name is too long.
 */
export const chooseNextVersionName = (oldName: string, existing: readonly SecretOrConfig[]): string => {
  const [, stem = oldName, number = '1'] = /^(.+)-v(\d{1,9})$/.exec(oldName) ?? [];
  const taken = new Set(existing.map(({ name }) => name));
  for (let next = Number(number) + 1; ; next += 1) {
    const name = `${stem}-v${next}`;
    if (taken.has(name)) continue;
    if (name.length <= maxNameLength) return name;
    throw new Failure(
      'BAD_USER_INPUT',
      `${name} is longer than ${maxNameLength} characters`,
      'choose a shorter name for the new one',
    );
  }
};

/**
 * Returns a service's secrets or configs with the old one replaced by the new one, keeping file name, owner
 * and mode. The result is the same for a service that was already switched, so the command is identical after
 * a restart.
 */
export const replaceFileReference = (
  service: Service,
  kind: SecretOrConfigKind,
  oldId: string,
  newId: string,
): FileReferenceInput[] =>
  service[secretOrConfigKinds[kind].plural].map(({ id, fileName, uid, gid, mode }) => ({
    ref: id === oldId ? newId : id,
    fileName,
    uid,
    gid,
    mode,
  }));

export const usesSecretOrConfig = (service: Service, kind: SecretOrConfigKind, objectId: string): boolean =>
  service[secretOrConfigKinds[kind].plural].some(({ id }) => id === objectId);

/** A config that is not a file is a Windows credential spec, which Skep could not write back unchanged. */
export const hasNonFileReference = (service: Service, kind: SecretOrConfigKind): boolean =>
  service[secretOrConfigKinds[kind].plural].some(({ fileName }) => fileName === null);

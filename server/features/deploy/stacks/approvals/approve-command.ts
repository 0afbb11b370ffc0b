// Builds the command that a refusal names for approving what a deployment or rollback lacks.

import { sh } from '../../../../../shared/shell-quote.ts';
import { stdinFileName } from '../../../../../shared/stdin-file-name.ts';
import type { LoadedSource } from '../source.ts';

/** The approver may have the files in another folder, which would move relative bind mounts. */
export const formatApproveFilesCommand = ({
  stack,
  versionSource: { files, folder },
}: LoadedSource): string =>
  [
    sh`skep stack approve ${stack.name}`,
    ...files.map(({ name }) => sh`-c ${name === stdinFileName ? '-' : name}`),
    ...(stack.services.some(({ relativeBinds = [] }) => relativeBinds.length > 0)
      ? [sh`--host-folder ${folder ?? '/'}`]
      : []),
  ].join(' ');

/** @param version null if the target is not stored, so that only a file can describe it. */
export const formatApproveVersionCommand = (stack: string, version: number | null): string =>
  version === null
    ? sh`skep stack approve ${stack} -c FILE`
    : sh`skep stack approve ${stack} --from-version ${version}`;

// The options that say how the files of a commit become a deployment.
import { posix } from 'node:path';
import type { ResolveImage } from '../../stacks/plan/images.ts';

/** A referenced file that is not in git. It takes the place of a committed file of the same path. */
export type LocalFile = {
  /** As the stack file has it, or relative to the root of the repository. */
  path: string;
  /** In base64. Null for the file of a secret once it is stored, so that the secret keeps its value. */
  content: string | null;
  /** What the file was used for when it was given. Absent until then. */
  kind?: 'ENV_FILE' | 'VARIABLES' | 'CONFIG' | 'SECRET';
  /** The hash of the committed SOPS file that it replaced when it was given. */
  encryptedHash?: string;
};

/** Fields of `deployStack`. */
export type DeployOptions = {
  prune?: boolean;
  resolveImage?: ResolveImage;
  requireDigest?: boolean;
  rerunJobs?: boolean;
  rollbackOnFailure?: boolean;
  deadlineSeconds?: number;
};

/** Plain JSON. `variables` and `localFiles` are sensitive, so the options must be stored encrypted. */
export type SourceOptions = {
  /** The stack files, relative to the root of the repository. Relative paths in them start at the first one. */
  paths: string[];
  /** The stack's own variables. They override the repository's, which override `.env`. */
  variables: Record<string, string>;
  /** The names of the repository's variables that a person confirmed for this stack. */
  confirmedVariables: string[];
  /** Whether `.env` beside the first file provides variables. Docker and Portainer do not read it for stacks. */
  readsDotEnv: boolean;
  /** The folder on the nodes in which relative bind mounts start. */
  hostFolder: string | null;
  /** Turns committed files of relative bind mounts into configs. The other mounts then need `hostFolder`. */
  mountsAsConfigs: boolean;
  localFiles: LocalFile[];
  deploy: DeployOptions;
};

export const defaultSourceOptions: Omit<SourceOptions, 'paths'> = {
  variables: {},
  confirmedVariables: [],
  readsDotEnv: true,
  hostFolder: null,
  mountsAsConfigs: false,
  localFiles: [],
  deploy: {},
};

/** Accepts `./a`, `/a`, `a//b` and `a\b`. The result starts with `..` if the path leaves the repository. */
export const normalizeRepositoryPath = (path: string): string =>
  posix.normalize(`./${path.replaceAll('\\', '/')}`).replace(/\/$/, '');

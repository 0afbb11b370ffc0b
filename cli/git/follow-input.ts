// Reads what the flags of `skep stack follow` select: the repository, the files, and the values to store.
import { usageError } from '../cli-error.ts';
import type { FileOptions } from '../commands/stack-options.ts';
import type { LocalFileInput, ResolveImage } from '../generated/documents.ts';
import type { Session } from '../session.ts';
import { assertHostFolder, readStoredVariables } from '../stack-source.ts';
import { readSecret } from '../values.ts';
import { fetchGitSources } from './sources.ts';

export type FollowOptions = FileOptions & {
  repo?: string;
  exclude?: string[];
  localFile?: string[];
  approve?: boolean;
  root?: string[];
  manual?: boolean;
  dotEnv?: boolean;
  mountsAsConfigs?: boolean;
  prune?: boolean;
  resolveImage?: ResolveImage;
  requireDigest?: boolean;
  rerunJobs?: boolean;
  rollbackOnFailure?: boolean;
  deadline?: number;
};

/** Omitted options stay undefined, so that a followed stack keeps them. */
export const toStackOptions = (options: FollowOptions) => {
  const {
    hostFolder,
    mountsAsConfigs,
    prune,
    resolveImage,
    requireDigest,
    rerunJobs,
    rollbackOnFailure,
    dotEnv,
    deadline,
  } = options;
  if (hostFolder) assertHostFolder(hostFolder);
  const deadlineSeconds = deadline === undefined ? undefined : Math.ceil(deadline);
  return {
    hostFolder,
    mountsAsConfigs,
    prune,
    resolveImage,
    requireDigest,
    rerunJobs,
    rollbackOnFailure,
    readDotEnv: dotEnv,
    deadlineSeconds,
  };
};

const parseLocalFile = (text: string): { path: string; file: string } => {
  const [, path, file] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  if (path === undefined || file === undefined)
    throw usageError(`'${text}' is not PATH=FILE.`, 'Example: --local-file secrets/db.txt=/home/me/db.txt');
  return { path, file };
};

/** The caller's environment is not read, because later syncs run without it. */
export const readStoredValues = ({ variablesFile, localFile = [] }: FollowOptions) => {
  const files = localFile.map(parseLocalFile);
  if ([...files.map(({ file }) => file), ...(variablesFile ?? [])].filter((path) => path === '-').length > 1)
    throw usageError('Only one file can come from standard input.');
  return {
    variables: readStoredVariables(variablesFile),
    localFiles: files.map(
      ({ path, file }): LocalFileInput => ({
        path,
        content: readSecret(file).toString('base64'),
        encoding: 'BASE64',
      }),
    ),
  };
};

/** A stack that is followed already keeps its repository and files unless the flags name others. */
export const resolveSource = async (
  session: Session,
  cluster: string,
  stack: string | undefined,
  { repo, composeFile }: FollowOptions,
): Promise<{ repository: string; paths: string[] }> => {
  const sources = repo && composeFile ? [] : await fetchGitSources(session, cluster);
  const existing = sources.find((source) => source.stack === stack);
  const [repository, paths] = [repo ?? existing?.repositoryName, composeFile?.flat() ?? existing?.paths];
  if (repository === undefined || paths === undefined)
    throw usageError(
      'Name the repository with --repo, and a stack file in it with --compose-file.',
      'Example: skep stack follow shop --repo infra -c shop/stack.yml',
    );
  return { repository, paths };
};

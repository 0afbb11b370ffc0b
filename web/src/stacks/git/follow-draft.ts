// The form that makes stacks follow git, and its conversion to the input of the API.
import { StackFileError } from '../../../../stack-file/value.ts';
import { parseStoredVariables } from '../../../../stack-file/variables-file.ts';
import type { FollowSetupQuery } from '../../../generated/documents.ts';

export type StoredSource = FollowSetupQuery['gitSources'][number];

export type FollowDraft = {
  repository: string;
  stack: string;
  /** Separated by commas, like `exclude`. */
  paths: string;
  exclude: string;
  /** The text of a .env file. Empty keeps the stored variables. */
  variables: string;
  /** `content` is in base64, or null until a file is chosen. */
  localFiles: { id: number; path: string; content: string | null }[];
  hostFolder: string;
  /** Only what the user changed, so that each followed stack of a pattern keeps its other options. */
  flags: Partial<Record<FlagName, boolean>>;
};

export type FlagName = 'manual' | 'mountsAsConfigs' | 'prune' | 'readDotEnv' | 'rollbackOnFailure';

export const getDefaultFlags = (stored: StoredSource | undefined): Record<FlagName, boolean> => ({
  manual: stored?.isManual ?? false,
  mountsAsConfigs: stored?.options?.mountsAsConfigs ?? false,
  prune: stored?.options?.prune ?? false,
  readDotEnv: stored?.options?.readDotEnv ?? true,
  rollbackOnFailure: stored?.options?.rollbackOnFailure ?? true,
});

export const createDraft = (
  repository: string,
  stack: string,
  stored: StoredSource | undefined,
): FollowDraft => ({
  repository: stored?.repositoryName ?? repository,
  stack,
  paths: stored?.paths.join(', ') ?? '',
  exclude: '',
  variables: '',
  localFiles: [],
  hostFolder: stored?.options?.hostFolder ?? '',
  flags: {},
});

export const hasPattern = ({ paths }: FollowDraft): boolean => paths.includes('*');

const splitList = (text: string): string[] => text.split(',').flatMap((item) => item.trim() || []);

/** Returns null for an empty field. */
const parseVariablesField = (text: string): { name: string; value: string }[] | null => {
  try {
    return text.trim() === '' ? null : parseStoredVariables([{ name: 'Variables', text }]);
  } catch (error) {
    const [problem] = error instanceof StackFileError ? error.problems : [];
    if (!problem) throw error;
    throw new Error(`Variables, line ${problem.line}: ${`${problem.path} ${problem.message}`.trim()}`);
  }
};

/**
 * @param stored the source that the form started with.
 * @throws Error with a message for the user.
 */
export const toFollowInput = (cluster: string, draft: FollowDraft, stored: StoredSource | undefined) => {
  const variables = parseVariablesField(draft.variables);
  const localFiles = draft.localFiles.map(({ path, content }) => {
    if (content === null || path.trim() === '') throw new Error('Each local file needs a path and an upload');
    return { path: path.trim(), content, encoding: 'BASE64' as const };
  });
  const { manual = null, ...flags } = draft.flags;
  const isPattern = hasPattern(draft);
  return {
    common: {
      cluster,
      repository: draft.repository,
      variables,
      localFiles,
    },
    selection: {
      stack: isPattern ? null : draft.stack.trim(),
      paths: splitList(draft.paths),
      exclude: isPattern ? splitList(draft.exclude) : [],
    },
    options: { ...flags, hostFolder: draft.hostFolder.trim() || (stored ? '' : null) },
    manual,
  };
};

export type FollowInput = ReturnType<typeof toFollowInput>;

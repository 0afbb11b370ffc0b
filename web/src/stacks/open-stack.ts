// Loads what the editor starts with: the files of a stored version, or else an export of the running stack.
import { toAbsolutePath } from '../../../stack-file/path.ts';
import { ExportStackDocument, StackFilesDocument, StackVersionsDocument } from '../../generated/documents.ts';
import type { RequestFn } from '../live/transport.ts';
import type { Version } from '../versions/version-table.tsx';
import { findVariables, type StackSource } from './source.ts';

export type OpenedStack = {
  source: StackSource;
  origin:
    | { kind: 'EMPTY' }
    | { kind: 'VERSION'; version: Version }
    | { kind: 'EXPORT'; cause: 'REQUESTED' | 'NO_FILES' | 'REDACTED'; limitations: readonly string[] };
  /** The stored versions at that time, newest first. */
  versions: readonly Version[];
  /** The absolute paths of the secrets and configs that were deployed, and so need no upload. */
  deployedPaths: ReadonlySet<string>;
  /** The variables that were set without a `$` in the files, such as for `environment: [NAME]`. */
  implicitVariables: readonly string[];
  /** The variables that were set, but whose values are not stored or may not be read. */
  hiddenVariables: readonly string[];
};

/** States that Skep saved from the cluster have no files, and do not outdate those in the editor. */
export const findLastWritten = (versions: readonly Version[]): Version | undefined =>
  versions.find(({ cause }) => cause !== 'OBSERVED');

export const createEmptyStack = (name: string, content = ''): OpenedStack => ({
  source: { name, files: [{ name: 'stack.yml', content }], folder: '/', variables: {}, attachments: [] },
  origin: { kind: 'EMPTY' },
  versions: [],
  deployedPaths: new Set(),
  implicitVariables: [],
  hiddenVariables: [],
});

const openVersion = async (
  request: RequestFn,
  cluster: string,
  stack: string,
  version: Version,
): Promise<Omit<OpenedStack, 'versions'> | 'NO_FILES' | 'REDACTED'> => {
  const { versionContent: content } = await request(StackFilesDocument, {
    cluster,
    stack,
    number: version.number,
  });
  if (!content || content.files.length === 0) return 'NO_FILES';
  if (content.files.some(({ isRedacted }) => isRedacted)) return 'REDACTED';
  const folder = content.folder ?? '/';
  // The editor knows only one kind of line end.
  const files = content.files.map(({ name, content: text }) => ({
    name,
    content: text.replace(/\r\n?/g, '\n'),
  }));
  const stored = content.attachments.map((file) => ({ ...file, path: toAbsolutePath(folder, file.path) }));
  const explicit = findVariables(files);
  return {
    source: {
      name: stack,
      files,
      folder,
      variables: Object.fromEntries(
        content.variables.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])),
      ),
      attachments: stored.flatMap(({ path, kind, content: data }) =>
        kind === 'ENV_FILE' && data !== null
          ? [{ id: `stored ${path}`, path, content: data, isStored: true }]
          : [],
      ),
    },
    origin: { kind: 'VERSION', version },
    deployedPaths: new Set(stored.filter(({ kind }) => kind !== 'ENV_FILE').map(({ path }) => path)),
    implicitVariables: content.variables.map(({ name }) => name).filter((name) => !explicit.has(name)),
    hiddenVariables: content.variables.filter(({ value }) => value === null).map(({ name }) => name),
  };
};

/**
 * @param from the number of a version, `running` for the export, or empty for the last deployment or rollback.
 * @throws RequestError
 */
export const openStack = async (
  request: RequestFn,
  { cluster, stack, from }: { cluster: string; stack: string; from: string },
): Promise<OpenedStack> => {
  // The versions are read first: a deployment in between then makes the editor outdated, instead of going unnoticed.
  const versions = (await request(StackVersionsDocument, { cluster, stack })).stackVersions ?? [];
  const version = versions.find(({ number }) => String(number) === from) ?? findLastWritten(versions);
  const opened =
    from === 'running'
      ? 'REQUESTED'
      : version
        ? await openVersion(request, cluster, stack, version)
        : 'NO_FILES';
  if (typeof opened !== 'string') return { ...opened, versions };
  const { exportStack: exported } = await request(ExportStackDocument, { cluster, stack });
  if (!exported) return { ...createEmptyStack(stack), versions };
  const limitations = exported.limitations.map(({ message }) => message);
  return {
    ...createEmptyStack(stack, exported.content),
    versions,
    origin: { kind: 'EXPORT', cause: opened, limitations },
  };
};

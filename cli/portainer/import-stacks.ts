// Runs `skep import portainer`: decides what happens to each of Portainer's stacks, and prints the list.
import { CliError } from '../cli-error.ts';
import type { ExitStatus } from '../exit-codes.ts';
import { fetchGitSources } from '../git/sources.ts';
import { getCause, toFinding } from '../output/format-finding.ts';
import { type Column, printList } from '../output/print.ts';
import { resolveCluster } from '../resolve-names.ts';
import type { ActionOptions } from '../run-action.ts';
import type { Session } from '../session.ts';
import type { PortainerApi, PortainerStack } from './api.ts';
import { importFileStack } from './import-file.ts';
import { importGitStack } from './import-git.ts';
import { addNote, type ImportContext, type ImportResult, skip } from './result.ts';
import { getStackFolder, saveStack } from './save-stack.ts';

export type ImportOptions = ActionOptions & { outputDir?: string };

type Row = ImportResult & { stack: string; source: 'file' | 'git'; access: string[] };

const columns: Column<Row>[] = [
  ['ACTION', ({ action }) => action],
  ['STACK', ({ stack }) => stack],
  ['SOURCE', ({ source }) => source],
  ['ACCESS', ({ access }) => access.join(', ')],
  ['NOTE', ({ note }) => note],
];

const findReasonToIgnore = ({ type, swarmId }: PortainerStack, cluster: string): string | null => {
  if (type !== 'swarm') return `a ${type === 'compose' ? 'Compose' : 'Kubernetes'} stack`;
  return swarmId === cluster ? null : `a stack of the swarm ${swarmId}`;
};

/** `fileError` says why Portainer does not return the stack file. The other files are saved anyway. */
type SavedFiles = { folder: string; fileError: CliError | null };

const saveFiles = async (
  { portainer, options }: ImportContext,
  stack: PortainerStack,
  outputDir: string,
): Promise<SavedFiles> => {
  const file = await portainer.readEntryFile(stack).catch((error: unknown) => {
    if (error instanceof CliError && error.code === 'PORTAINER_FAILED') return error;
    throw error;
  });
  const [content, fileError] = typeof file === 'string' ? [file, null] : [null, file];
  const folder = options.dryRun ? getStackFolder(outputDir, stack) : saveStack(outputDir, stack, content);
  return { folder, fileError };
};

const importSavedStack = async (
  context: ImportContext,
  stack: PortainerStack,
  saved: SavedFiles | null,
): Promise<ImportResult> => {
  const reasonToIgnore = findReasonToIgnore(stack, context.cluster);
  if (reasonToIgnore) return { action: 'ignore', note: reasonToIgnore };
  const source = context.gitSources.find((candidate) => candidate.stack === stack.name);
  if (source) return { action: 'keep', note: `follows ${source.repositoryName} already` };
  if (!stack.isStopped)
    return stack.git ? importGitStack(context, stack, stack.git) : importFileStack(context, stack);
  if (saved === null) return skip('stopped; save its file with --output-dir');
  const subject = saved.fileError ? 'git source' : 'file';
  return {
    action: 'save',
    note: `stopped; its ${subject} ${context.options.dryRun ? 'would be' : 'is'} in ${saved.folder}`,
  };
};

const importStack = async (
  context: ImportContext,
  stack: PortainerStack,
  outputDir?: string,
): Promise<ImportResult> => {
  const saved = outputDir === undefined ? null : await saveFiles(context, stack, outputDir);
  // Without git, Portainer has the only copy of the file, so the stack needs attention.
  if (saved?.fileError && !stack.git) throw saved.fileError;
  const result = await importSavedStack(context, stack, saved);
  return saved?.fileError ? addNote(result, `its file is not saved. ${saved.fileError.message}`) : result;
};

/** An error about one stack must not hold up the others. One about the connection or a key ends the import. */
const toSkipped = (error: unknown): ImportResult => {
  const { name, code } = error as Error & { code?: string };
  const isAboutStack =
    error instanceof CliError
      ? error.exitStatus === 'failed'
      : name === 'SkepError' && code !== 'UNAUTHENTICATED';
  if (!isAboutStack) throw error;
  return skip(getCause(toFinding(error as Error)).replaceAll('\n', '; '));
};

const createAccessLister = async (portainer: PortainerApi, stacks: readonly PortainerStack[]) => {
  const users = stacks.some(({ access }) => access.userIds.length > 0)
    ? await portainer.listUserNames()
    : null;
  const teams = stacks.some(({ access }) => access.teamIds.length > 0)
    ? await portainer.listTeamNames()
    : null;
  return ({ access }: PortainerStack): string[] => [
    ...(access.isPublic ? ['all users'] : []),
    ...access.teamIds.flatMap((id) => (teams?.has(id) ? `team ${teams.get(id)}` : [])),
    ...access.userIds.flatMap((id) => users?.get(id) ?? []),
  ];
};

const printSummary = (session: Session, rows: readonly Row[], dryRun: boolean): void => {
  const own = rows.filter(({ action }) => action !== 'ignore');
  const inSkep = own.filter(({ action }) => action === 'import' || action === 'keep');
  if (session.format === 'table' && !session.quiet)
    session.out(
      `\nSkep ${dryRun ? 'would have' : 'has'} ${inSkep.length} of the ${own.length} stacks that Portainer lists for this swarm.`,
    );
  if (inSkep.some(({ access }) => access.length > 0))
    session.hint('the import grants nobody access; give grants with skep account create or skep key create');
  if (inSkep.length > 0 && !dryRun)
    session.hint('do not stop or delete these stacks in Portainer, because that removes their services');
};

export const importStacks = async (
  session: Session,
  portainer: PortainerApi,
  options: ImportOptions,
): Promise<ExitStatus> => {
  const { id: cluster, name: clusterName } = await resolveCluster(session);
  const stacks = await portainer.listStacks();
  const listAccess = await createAccessLister(portainer, stacks);
  const gitSources = await fetchGitSources(session, cluster);
  const rows: Row[] = [];
  for (const stack of stacks) {
    const { idempotencyKey: key } = options;
    const stackOptions = {
      reason: 'imported from Portainer',
      ...options,
      ...(key && { idempotencyKey: `${key} ${stack.name}` }),
    };
    const context = { session, portainer, cluster, gitSources, options: stackOptions };
    const result = await importStack(context, stack, options.outputDir).catch(toSkipped);
    rows.push({
      ...result,
      stack: stack.name,
      source: stack.git ? 'git' : 'file',
      access: listAccess(stack),
    });
  }
  const isImported = ({ action }: Row): boolean => action === 'import';
  printList(session, session.quiet ? rows.filter(isImported) : rows, columns, ({ stack }) => stack);
  if (rows.every(({ action }) => action === 'ignore'))
    throw new CliError(
      'failed',
      'NOT_FOUND',
      `Portainer has no stack of the cluster ${clusterName}, whose swarm is ${cluster}.`,
      'Choose another cluster with --cluster NAME',
    );
  printSummary(session, rows, options.dryRun === true);
  if (!rows.some(({ action }) => action === 'skip')) return 'succeeded';
  return options.dryRun ? 'differs' : 'failed';
};

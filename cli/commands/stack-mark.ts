// `skep stack mark`: declares mounts of a stack as disposable or shared, without a change of its file.
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { namesDatabase } from '../../shared/database-names.ts';
import { toLabelMap } from '../../shared/labels.ts';
import type { MarkKind } from '../../shared/mount-marks.ts';
import { isMarkable, markKinds, readMarks, withMarks } from '../../shared/mount-marks.ts';
import { toSingleLine } from '../../shared/printable.ts';
import { formatList } from '../../shared/wording.ts';
import { CliError, notFoundError, usageError } from '../cli-error.ts';
import { addSubcommand, type CliRuntime } from '../command.ts';
import type { StackMarksQuery } from '../generated/documents.ts';
import { StackMarksDocument, UpdateServiceDocument } from '../generated/documents.ts';
import { resolveCluster } from '../resolve-names.ts';
import { mayAskUser, requireConfirmation } from '../review-change.ts';
import type { ActionOptions } from '../run-action.ts';
import { runActionForEach } from '../run-sequence.ts';
import type { Session } from '../session.ts';

type Service = NonNullable<StackMarksQuery['stacks']>[number]['services'][number];
type Options = { disposable?: boolean; shared?: boolean; clear?: boolean; all?: boolean };

const listSources = ({ mounts, labels }: Service): string[] => [
  ...new Set([
    ...mounts.flatMap(({ source }) => source || []),
    ...Object.values(readMarks(toLabelMap(labels))).flat(),
  ]),
];

const isDatabase = ({ image, mounts }: Service, source: string): boolean =>
  namesDatabase(image, source, ...mounts.flatMap((mount) => (mount.source === source ? mount.target : [])));

const normalize = (source: string): string => posix.normalize(source).replace(/(.)\/$/, '$1');

/** A path in the container is no name, because several services use the same path for different data. */
const findSources = (stack: string, services: readonly Service[], name: string): string[] => {
  const sources = [...new Set(services.flatMap(listSources))];
  const exact = sources.filter((source) => normalize(source) === normalize(name));
  const found = exact.length > 0 ? exact : sources.filter((source) => source === `${stack}_${name}`);
  if (found.length > 0) return found;
  throw notFoundError(
    `No service of ${stack} mounts the volume or host path ${name}.`,
    sources.length > 0 ? `The stack mounts ${formatList(sources.sort())}` : 'The stack has no mounts',
  );
};

/** Any update runs a job, and may run a service that ends by itself, or continue an unfinished update. */
const findObstacle = ({ mode, replicas, classification, updateStatus }: Service): string | null => {
  if (classification?.kind !== 'SERVER' && !(mode === 'REPLICATED' && replicas === 0))
    return 'is a job or runs periodically, and a change could run it';
  return /^(?:updating|paused|rollback_(?:started|paused))$/i.test(updateStatus?.state ?? '')
    ? 'has an unfinished update, which a change would affect'
    : null;
};

/** Returns null if the service stays as it is. @param kind null to clear the marks. */
const planEdit = (service: Service, sources: readonly string[], kind: MarkKind | null) => {
  const before = toLabelMap(service.labels);
  const marks = readMarks(before);
  for (const other of markKinds)
    marks[other] =
      other === kind
        ? [...marks[other], ...sources]
        : marks[other].filter((source) => !sources.includes(source));
  const after = withMarks(before, marks);
  if (isDeepStrictEqual(before, after)) return null;
  const mounts = service.mounts.map(({ source, target }) => ({ Source: source ?? '', Target: target }));
  const ambiguous = kind && sources.find((source) => !isMarkable(source, mounts));
  const obstacle = ambiguous ? `has no label value that selects only ${ambiguous}` : findObstacle(service);
  if (obstacle)
    throw new CliError(
      'refused',
      'INVALID_ARGUMENT',
      `${service.name} ${obstacle}. Nothing was marked.`,
      'Change its labels in the stack file, or name only the mounts of other services',
    );
  const pickChanged = (labels: Record<string, string>) =>
    Object.fromEntries(Object.entries(labels).filter(([key]) => before[key] !== after[key]));
  return { service, sources, from: { Labels: pickChanged(before) }, spec: { Labels: pickChanged(after) } };
};

/** A wrong mark loses data at the next release, so a script must confirm `--all` too. */
const reviewMarks = async (
  session: Session,
  edits: readonly { service: Service; sources: readonly string[] }[],
  kind: MarkKind,
  options: Options & ActionOptions,
): Promise<void> => {
  const print = (line: string): void => session.err(toSingleLine(line));
  let isRisky = false;
  for (const { service, sources } of edits) {
    print(`Marking as ${kind} in ${service.name}: ${sources.join(', ')}`);
    const databases = sources.filter((source) => isDatabase(service, source));
    if (databases.length > 0)
      print(
        `Warning: ${formatList(databases)} may hold a database, and Skep will let ${service.name} start on any node`,
      );
    if (service.pin?.isAutomatic) print(`Warning: the pin of ${service.name} ends if it has no other data`);
    isRisky ||= databases.length > 0 || Boolean(service.pin?.isAutomatic);
  }
  if (options.dryRun || options.yes) return;
  if (options.all || (isRisky && mayAskUser(session, options))) await requireConfirmation(session);
};

export const addStackMark = (runtime: CliRuntime, stack: Command): void => {
  addSubcommand<Options>(
    runtime,
    stack,
    'mark <stack> [mount...]',
    {
      summary: 'Mark volumes and host paths of a stack as disposable or shared',
      isAction: true,
      examples: [
        'stack mark shop --disposable cache /srv/thumbnails',
        'stack mark shop --shared --all --dry-run',
        'stack mark shop --clear --all',
      ],
    },
    (command) =>
      command
        .option('--disposable', 'the services need no old data in these mounts')
        .option('--shared', 'every node has the same data in these mounts')
        .option('--clear', 'remove the marks, so that the mounts are protected again')
        .option(
          '-a, --all',
          'every mount without a pin, except known databases; with --clear, every marked mount',
        ),
    async (session, [name = '', ...mounts], options) => {
      if ([options.disposable, options.shared, options.clear].filter(Boolean).length !== 1)
        throw usageError('Use exactly one of --disposable, --shared and --clear.');
      const names = mounts
        .flatMap((list) => list.split(','))
        .map((item) => item.trim())
        .filter(Boolean);
      if (names.length > 0 === Boolean(options.all))
        throw usageError('Name the volumes and host paths, or use --all.');
      const kind = markKinds.find((candidate) => options[candidate]) ?? null;
      const { id: cluster } = await resolveCluster(session);
      const { stacks } = await session.request(StackMarksDocument, { cluster });
      const services = stacks?.find((candidate) => candidate.name === name)?.services;
      if (!services) throw notFoundError(`Nothing found in stack: ${name}`, 'List stacks: skep stack ls');

      const named = names.flatMap((item) => findSources(name, services, item));
      const selectSources = (service: Service): string[] => {
        if (!options.all) return listSources(service).filter((source) => named.includes(source));
        if (kind === null) return listSources(service);
        const unpinned = service.unpinnedData?.mounts ?? [];
        for (const source of unpinned.filter((item) => isDatabase(service, item)))
          session.err(
            toSingleLine(`Skipped: ${source} of ${service.name} looks like a database. Name it to mark it`),
          );
        return unpinned.filter((source) => !isDatabase(service, source));
      };
      const edits = new Map(
        services.flatMap((service) => {
          const edit = planEdit(service, selectSources(service), kind);
          return edit ? [[service.name, edit] as const] : [];
        }),
      );
      if (edits.size === 0 && !session.quiet) session.err('Nothing changed.');
      if (kind !== null && edits.size > 0) await reviewMarks(session, [...edits.values()], kind, options);
      return runActionForEach(session, UpdateServiceDocument, [...edits.keys()], options, (service) => ({
        cluster,
        service,
        from: edits.get(service)?.from,
        spec: edits.get(service)?.spec,
      }));
    },
  );
};

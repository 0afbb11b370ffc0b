// Stores the versions of stacks and services. Their specs, files and variables are encrypted.

import { sh } from '../../../shared/shell-quote.ts';
import { namespaceLabel } from '../../../stack-file/conversion.ts';
import { externalActor } from '../../audit/actor.ts';
import type { Operation } from '../../operations/operation.ts';
import { Failure } from '../../platform/failure.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Seal } from '../../platform/seal.ts';
import type { Clusters } from '../clusters/registry.ts';
import { getSpecImage } from './content.ts';
import { createVersionFiles, deleteUnusedFiles, type FileCache, type SplitContent } from './files.ts';
import {
  contentColumns,
  fromRow,
  listExpiredNumbers,
  measureLargestVersion,
  readLatestStackVersions,
  readVersions,
  toSubject,
} from './rows.ts';
import type {
  DeployedCommit,
  ObservedOutcome,
  Version,
  VersionCause,
  VersionContent,
  VersionOutcome,
  VersionSubject,
} from './version.ts';

export type VersionStore = Awaited<ReturnType<typeof createVersionStore>>;

type Author = Pick<Operation, 'id' | 'actor' | 'reason'>;
type VersionKey = VersionSubject & Pick<Version, 'number'>;
type NewVersion = {
  cause: VersionCause;
  content: VersionContent;
  restoredFrom?: number | null;
  commit?: DeployedCommit | undefined;
  /** Defaults to IN_PROGRESS. */
  outcome?: VersionOutcome;
  /** An earlier version that stays, even if it is beyond the limit. */
  retainedNumber?: number | undefined;
  /** The version is added only if this is still the number of the newest one, or 0 if there is none. */
  expectedNewest?: number;
};
type ObservedOptions = Pick<NewVersion, 'retainedNumber' | 'expectedNewest'> & {
  outcome: ObservedOutcome;
  matches: (stored: VersionContent) => boolean;
};

const isOutdated = (expectedNewest: number | undefined, newest: Version | undefined): boolean =>
  expectedNewest !== undefined && expectedNewest !== (newest?.number ?? 0);

/** Binds the ciphertext to its row, so that it cannot be read as the version of another stack. */
export const toSealContext = ({ clusterId, kind, name, number }: VersionKey): string =>
  `version ${clusterId} ${kind} ${name} ${number}`;

const getStack = ({ kind, name }: VersionSubject, { services }: VersionContent): string | null =>
  kind === 'STACK' ? name : (Object(services[0]?.spec.Labels)[namespaceLabel] ?? null);

/** @param maxVersions how many versions of each subject are retained. With 0, none are stored. */
export const createVersionStore = async ({
  db,
  clusters,
  seal,
  maxVersions,
  clock,
  log,
}: Pick<Platform, 'db' | 'clock' | 'log'> & {
  clusters: Pick<Clusters, 'onForgotten'>;
  seal: Seal;
  maxVersions: number;
}) => {
  const isEnabled = maxVersions > 0;
  const files = createVersionFiles(db, seal);
  const reviewListeners: ((subject: VersionSubject) => void)[] = [];
  const notifyReviewed = (subject: VersionSubject): void => {
    for (const listener of reviewListeners) listener(subject);
  };
  const deleteAll = (where: { clusterId?: string }): Promise<void> =>
    db.write(async (tx) => {
      await tx.version.deleteMany({ where });
      await tx.versionFile.deleteMany({ where });
    });
  if (!isEnabled) await deleteAll({});
  clusters.onForgotten(
    (clusterId) =>
      void deleteAll({ clusterId }).catch((err) =>
        log.error({ err, clusterId }, 'versions were not removed'),
      ),
  );

  const toContentColumns = (key: VersionKey, content: VersionContent, split: SplitContent) => ({
    imagesJson: JSON.stringify(
      content.services.map(({ name, spec }) => ({ service: name, image: getSpecImage(spec) })),
    ),
    contentSealed: seal.encrypt(split.json, toSealContext(key)),
    filesJson: JSON.stringify([...split.files.keys()]),
  });

  const list = (subject: VersionSubject): Promise<Version[]> => readVersions(db.read, toSubject(subject));

  const findContent = async (version: VersionKey, fileCache?: FileCache): Promise<VersionContent | null> => {
    const row = await db.read.version.findFirst({
      where: { ...toSubject(version), number: version.number },
      select: { contentSealed: true },
    });
    const text = row && seal.decrypt(row.contentSealed, toSealContext(version));
    return text ? files.join(version, text, fileCache) : null;
  };

  const append = async (
    subject: VersionSubject,
    { id: operationId, actor, reason }: Author,
    {
      cause,
      content,
      restoredFrom = null,
      commit,
      outcome = 'IN_PROGRESS',
      retainedNumber,
      expectedNewest,
    }: NewVersion,
  ): Promise<Version | null> => {
    const split = await files.split(subject, content);
    return db.write(async (tx) => {
      const where = toSubject(subject);
      const earlier = await readVersions(tx, where);
      if (isOutdated(expectedNewest, earlier[0])) return null;
      const existing = earlier.find((item) => item.operationId === operationId && item.cause === cause);
      if (existing && cause !== 'OBSERVED') return existing;
      const key = { ...where, number: (earlier[0]?.number ?? 0) + 1 };
      const deployedCommit = commit ?? earlier.find(({ number }) => number === restoredFrom)?.commit;
      await files.insertMissing(tx, subject, split.files);
      const row = await tx.version.create({
        data: {
          ...key,
          stack: cause === 'REMOVE' ? (earlier[0]?.stack ?? getStack(key, content)) : getStack(key, content),
          cause,
          outcome,
          actorJson: JSON.stringify(actor),
          reason,
          operationId,
          restoredFrom,
          commitJson: deployedCommit ? JSON.stringify(deployedCommit) : null,
          createdAt: clock.now(),
          ...toContentColumns(key, content, split),
        },
        omit: contentColumns,
      });
      const version = fromRow(row);
      const expired = listExpiredNumbers([version, ...earlier], maxVersions).filter(
        (number) => number !== retainedNumber,
      );
      if (expired.length === 0) return version;
      await tx.version.deleteMany({ where: { ...where, number: { in: expired } } });
      await deleteUnusedFiles(tx, subject);
      return version;
    });
  };

  const finish = async (
    version: VersionKey | null,
    outcome: VersionOutcome,
    resolved?: VersionContent,
  ): Promise<void> => {
    if (version === null) return;
    const split = resolved && (await files.split(version, resolved));
    const data = { outcome, ...(resolved && split && toContentColumns(version, resolved, split)) };
    const unfinished = ['IN_PROGRESS', ...(resolved ? [] : ['UNVERIFIED'])];
    const where = { ...toSubject(version), number: version.number, outcome: { in: unfinished } };
    await db.write(async (tx) => {
      if (split) await files.insertMissing(tx, version, split.files);
      await tx.version.updateMany({ where, data });
    });
  };

  const moveSubject = (from: VersionSubject, clusterId: string, rewrite: (json: string) => string) =>
    db.write(async (tx) => {
      const to = { ...from, clusterId };
      const earlier = await tx.version.findMany({ where: from });
      // What Skep observed in the other cluster may be a stack with only some of its services.
      const later = await tx.version.findMany({ where: { ...to, cause: { not: 'OBSERVED' } } });
      await tx.version.deleteMany({ where: from });
      await tx.version.deleteMany({ where: to });
      const lastNumber = Math.max(0, ...earlier.map(({ number }) => number));
      for (const row of [...earlier, ...later]) {
        const json = seal.decrypt(row.contentSealed, toSealContext({ ...row, kind: from.kind }));
        if (json === null) continue;
        const offset = row.clusterId === clusterId ? lastNumber : 0;
        const key = { ...to, number: row.number + offset };
        const contentSealed = seal.encrypt(rewrite(json), toSealContext(key));
        const restoredFrom = row.restoredFrom && row.restoredFrom + offset;
        await tx.version.create({ data: { ...row, ...key, restoredFrom, contentSealed } });
      }
      await files.move(tx, from, to);
    });

  return {
    /** False if the server is set to store no versions. Writes then return null. */
    isEnabled,
    /** Returns the versions without their content, newest first. */
    list,
    measureLargest: (subject: VersionSubject): Promise<number> => measureLargestVersion(db.sql, subject),
    readLatestOfStacks: (clusterId: string): Promise<Map<string, Version[]>> =>
      readLatestStackVersions(db.read, clusterId),
    /**
     * Decrypts a version. It checks no permission and writes no audit record.
     * @throws Failure NOT_FOUND if the version was deleted, or was encrypted with another server key.
     */
    readContent: async (version: VersionKey, fileCache?: FileCache): Promise<VersionContent> => {
      const content = await findContent(version, fileCache);
      if (content) return content;
      throw new Failure(
        'NOT_FOUND',
        `version ${version.number} of ${version.name} is no longer stored, or was encrypted with another server key`,
        sh`see: skep ${version.kind.toLowerCase()} history ${version.name}`,
      );
    },
    /**
     * Adds a version, before the first write to the cluster. A resumed operation gets the version that it
     * added earlier for the same subject and cause.
     */
    begin: async (
      subject: VersionSubject,
      operation: Author,
      version: NewVersion,
    ): Promise<Version | null> => (isEnabled ? append(subject, operation, version) : null),
    /**
     * Sets the outcome of a version that is in progress or UNVERIFIED.
     * @param resolved replaces the content with what the engine stored, including the ids of new objects.
     */
    finish,
    /**
     * Moves all versions to another cluster, where they come before its own. They keep their numbers.
     * @param rewrite changes the JSON of each content.
     */
    move: async (fromId: string, toId: string, rewrite: (json: string) => string): Promise<void> => {
      const subjects = await db.read.version.groupBy({ by: ['kind', 'name'], where: { clusterId: fromId } });
      for (const { kind, name } of subjects)
        await moveSubject({ clusterId: fromId, kind: kind as VersionSubject['kind'], name }, toId, rewrite);
    },
    /** Corrects the outcome of versions that turned out not to run. */
    markFailed: async (subject: VersionSubject, versions: readonly Version[]): Promise<void> => {
      const numbers = versions.map(({ number }) => number);
      const where = { ...toSubject(subject), number: { in: numbers } };
      if (numbers.length === 0) return;
      await db.write((tx) => tx.version.updateMany({ where, data: { outcome: 'FAILED' } }));
      notifyReviewed(subject);
    },
    /** Calls the listener after a version was marked as failed, or an observed one was added. */
    onReviewed: (listener: (subject: VersionSubject) => void): void => void reviewListeners.push(listener),
    /**
     * Saves the current state, unless it is the newest version already.
     * @param outcome SUCCEEDED also applies to a stored version that is UNVERIFIED.
     * @param matches compares the newest version with the state.
     * @returns the version that has this state, or null if it was not saved.
     */
    saveObserved: async (
      subject: VersionSubject,
      operation: Pick<Author, 'id'> | null,
      content: VersionContent,
      { outcome, matches, ...options }: ObservedOptions,
    ): Promise<Version | null> => {
      if (!isEnabled || content.services.length === 0) return null;
      const [newest] = await list(subject);
      if (isOutdated(options.expectedNewest, newest)) return null;
      const stored = newest ? await findContent(newest) : null;
      if (newest && stored && matches(stored)) {
        if (newest.outcome !== 'UNVERIFIED' || outcome !== 'SUCCEEDED') return newest;
        await finish(newest, 'SUCCEEDED');
        return { ...newest, outcome: 'SUCCEEDED' };
      }
      // Skep's own changes to single services of a stack are saved this way too.
      const author = { id: operation?.id ?? '', actor: { ...externalActor, name: 'unknown' }, reason: null };
      const version = await append(subject, author, { cause: 'OBSERVED', content, outcome, ...options });
      if (version) notifyReviewed(subject);
      return version;
    },
  };
};

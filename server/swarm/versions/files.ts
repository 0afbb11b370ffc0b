// Stores the large files of versions in rows of their own. One write of many megabytes would delay other callers,
// and the versions of a stack mostly have the same files.
import type { Database, Transaction } from '../../platform/database/database.ts';
import type { Seal } from '../../platform/seal.ts';
import { yieldToEventLoop } from '../../platform/time-slices.ts';
import { toSubject } from './rows.ts';
import type { VersionConfig, VersionContent, VersionSource, VersionSubject } from './version.ts';

/** Smaller files stay in the row of their version. */
const minFileLength = 32_768;

/** `file` is the digest of the row that has the item's data. */
type WithFile<Item> = Item & { file?: string };
type StoredContent = Omit<VersionContent, 'configs' | 'source'> & {
  configs: WithFile<VersionConfig>[];
  source:
    | (Omit<VersionSource, 'attachments'> & { attachments: WithFile<VersionSource['attachments'][number]>[] })
    | null;
};
/** `json` is the content without its large files, which `files` has by digest. */
export type SplitContent = { json: string; files: ReadonlyMap<string, string> };

/** The files that were read, by digest. Versions that are read with the same cache share one copy of each file. */
export type FileCache = Map<string | undefined, string>;

export const toSealContext = ({ clusterId, kind, name }: VersionSubject, digest: string): string =>
  `file ${clusterId} ${kind} ${name} ${digest}`;

const listDigests = async (
  client: Database['read'] | Transaction,
  subject: VersionSubject,
): Promise<string[]> =>
  (await client.versionFile.findMany({ where: toSubject(subject), select: { digest: true } })).map(
    ({ digest }) => digest,
  );

/** Deletes the files that no version of the subject has. */
export const deleteUnusedFiles = async (tx: Transaction, subject: VersionSubject): Promise<void> => {
  const digests = await listDigests(tx, subject);
  if (digests.length === 0) return;
  const where = toSubject(subject);
  const versions = await tx.version.findMany({ where, select: { filesJson: true } });
  const used = new Set(versions.flatMap(({ filesJson }): string[] => JSON.parse(filesJson)));
  for (const digest of digests)
    if (!used.has(digest)) await tx.versionFile.deleteMany({ where: { ...where, digest } });
};

export const createVersionFiles = (db: Database, seal: Seal) => {
  const insertMissing = async (
    tx: Transaction,
    subject: VersionSubject,
    files: SplitContent['files'],
  ): Promise<void> => {
    if (files.size === 0) return;
    const stored = new Set(await listDigests(tx, subject));
    for (const [digest, data] of files) {
      if (stored.has(digest)) continue;
      const contentSealed = seal.encrypt(data, toSealContext(subject, digest));
      await tx.versionFile.create({
        data: { ...toSubject(subject), digest, contentSealed },
        select: { digest: true },
      });
    }
  };

  return {
    /** Saves each large file in a write of its own. */
    split: async (subject: VersionSubject, content: VersionContent): Promise<SplitContent> => {
      const files = new Map<string, string>();
      const save = async (data: string | null): Promise<string | null> => {
        if (data === null || data.length < minFileLength) return null;
        const digest = seal.digest(data);
        if (!files.has(digest)) await db.write((tx) => insertMissing(tx, subject, new Map([[digest, data]])));
        files.set(digest, data);
        await yieldToEventLoop();
        return digest;
      };
      const source: StoredContent['source'] = content.source && { ...content.source, attachments: [] };
      const stored: StoredContent = { ...content, configs: [], source };
      for (const config of content.configs) {
        const file = await save(config.data);
        stored.configs.push(file === null ? config : { ...config, data: null, file });
      }
      for (const attachment of content.source?.attachments ?? []) {
        const file = await save(attachment.content);
        source?.attachments.push(file === null ? attachment : { ...attachment, content: null, file });
      }
      return { json: JSON.stringify(stored), files };
    },
    /** Call it in the write that stores the version: since `split`, another write may have deleted a file as unused. */
    insertMissing,
    /** Gives the files of a subject to the one of the same name in another cluster. */
    move: async (tx: Transaction, from: VersionSubject, to: VersionSubject): Promise<void> => {
      for (const digest of await listDigests(tx, from)) {
        const row = await tx.versionFile.findFirst({ where: { ...toSubject(from), digest } });
        const data = row && seal.decrypt(row.contentSealed, toSealContext(from, digest));
        if (data !== null) await insertMissing(tx, to, new Map([[digest, data]]));
      }
      await tx.versionFile.deleteMany({ where: toSubject(from) });
    },
    /** Returns null if a file cannot be read, because its version was deleted meanwhile. */
    join: async (
      subject: VersionSubject,
      json: string,
      files: FileCache = new Map(),
    ): Promise<VersionContent | null> => {
      const { configs, source, ...rest }: StoredContent = JSON.parse(json);
      for (const { file: digest } of [...configs, ...(source?.attachments ?? [])]) {
        if (digest === undefined || files.has(digest)) continue;
        const row = await db.read.versionFile.findFirst({ where: { ...toSubject(subject), digest } });
        const data = row && seal.decrypt(row.contentSealed, toSealContext(subject, digest));
        if (data === null) return null;
        files.set(digest, data);
        await yieldToEventLoop();
      }
      return {
        ...rest,
        configs: configs.map(({ file, ...config }) => ({ ...config, data: files.get(file) ?? config.data })),
        source: source && {
          ...source,
          attachments: source.attachments.map(({ file, ...attachment }) => ({
            ...attachment,
            content: files.get(file) ?? attachment.content,
          })),
        },
      };
    },
  };
};

// Stores repositories, one row each and cached in memory. Credentials and variables are sealed in the row.
import type { Repository as Row } from '../../../../../prisma/generated/client.ts';
import { createConcurrencyLimit } from '../../../../platform/concurrency-limit.ts';
import type { Platform } from '../../../../platform/platform.ts';
import type { Seal } from '../../../../platform/seal.ts';
import type { Commit } from './commit.ts';
import type { FetchErrorKind } from './fetch-error.ts';
import type { Connection } from './remote.ts';
import type { Repository } from './repository.ts';
import type { DeployKey } from './ssh-keys.ts';

type RepositorySecrets = {
  password: string | null;
  deployKey: DeployKey | null;
  webhookSecret: string;
  variables: Readonly<Record<string, string>>;
};

export type FetchFailure = { kind: FetchErrorKind; message: string; since: Date };
export type FetchStatus = { head: Commit | null; fetchedAt: Date | null; failure: FetchFailure | null };
export const initialStatus: FetchStatus = { head: null, fetchedAt: null, failure: null };

export type StoredRepository = Omit<Row, 'hostKeysJson' | 'secretsSealed' | 'statusJson'> & {
  hostKeys: readonly string[];
  /** Null if they were sealed with the key of another server. */
  secrets: RepositorySecrets | null;
  status: FetchStatus;
};
export type RepositoryStore = Awaited<ReturnType<typeof createRepositoryStore>>;

export const toRepository = (stored: StoredRepository): Repository => {
  const { id, clusterId, name, url, branch, intervalSeconds, createdById, secrets, status } = stored;
  const variableNames = Object.keys(secrets?.variables ?? {}).sort();
  const { head, fetchedAt } = status;
  const fetchError = status.failure?.kind ?? null;
  return {
    id,
    clusterId,
    name,
    url,
    branch,
    intervalSeconds,
    createdById,
    variableNames,
    head,
    fetchedAt,
    fetchError,
  };
};

export const toConnection = ({
  url,
  username,
  hostKeys,
  caCertificate,
  secrets,
}: StoredRepository): Connection => ({
  url,
  username,
  hostKeys,
  caCertificate,
  password: secrets?.password ?? null,
  privateKey: secrets?.deployKey?.privateKey ?? null,
});

const parseStatus = (json: string): FetchStatus =>
  JSON.parse(json, (key, value) =>
    value !== null && ['committedAt', 'fetchedAt', 'since'].includes(key) ? new Date(value) : value,
  );

const isSameResult = (a: FetchStatus, b: FetchStatus): boolean =>
  a.head?.id === b.head?.id && a.failure?.message === b.failure?.message;

export const createRepositoryStore = async ({ db, seal }: Pick<Platform, 'db'> & { seal: Seal }) => {
  const fromRow = ({ hostKeysJson, secretsSealed, statusJson, ...fields }: Row): StoredRepository => ({
    ...fields,
    hostKeys: JSON.parse(hostKeysJson),
    secrets: JSON.parse(seal.decrypt(secretsSealed, `repository ${fields.id}`) ?? 'null'),
    status: parseStatus(statusJson),
  });
  const toRow = ({ hostKeys, secrets, status, ...fields }: StoredRepository): Row => ({
    ...fields,
    hostKeysJson: JSON.stringify(hostKeys),
    secretsSealed: seal.encrypt(JSON.stringify(secrets), `repository ${fields.id}`),
    statusJson: JSON.stringify(status),
  });
  const repositories = new Map((await db.read.repository.findMany()).map((row) => [row.id, fromRow(row)]));
  /** Each write starts from the result of the previous one. */
  const serialize = createConcurrencyLimit(1);
  const listeners: (() => void)[] = [];
  const notifyListeners = (): void => {
    for (const listener of listeners) listener();
  };

  return {
    get: (id: string): StoredRepository | null => repositories.get(id) ?? null,
    /** Sorted by name. */
    list: (clusterId?: string): StoredRepository[] =>
      [...repositories.values()]
        .filter((repository) => clusterId === undefined || repository.clusterId === clusterId)
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    /** Keeps the stored status, unless the URL or the branch changes. */
    save: (next: StoredRepository): Promise<void> =>
      serialize(async () => {
        const before = repositories.get(next.id);
        const isSameSource = before?.url === next.url && before.branch === next.branch;
        const repository = { ...next, status: isSameSource ? before.status : initialStatus };
        const data = toRow(repository);
        await db.write(async (tx) => {
          if (before) await tx.repository.update({ where: { id: next.id }, data });
          else await tx.repository.create({ data });
        });
        repositories.set(next.id, repository);
        notifyListeners();
      }),
    /**
     * Records the result of a fetch. One that only repeats the previous result is not written.
     * @returns false if the repository has changed since `fetched` was read.
     */
    saveStatus: (fetched: StoredRepository, status: FetchStatus): Promise<boolean> =>
      serialize(async () => {
        const { id } = fetched;
        if (repositories.get(id) !== fetched) return false;
        const hasChanged = !isSameResult(fetched.status, status);
        const data = { statusJson: JSON.stringify(status) };
        if (hasChanged)
          await db.write(async (tx) => void (await tx.repository.update({ where: { id }, data })));
        repositories.set(id, { ...fetched, status });
        if (hasChanged) notifyListeners();
        return true;
      }),
    remove: (id: string): Promise<void> =>
      serialize(async () => {
        await db.write(async (tx) => void (await tx.repository.deleteMany({ where: { id } })));
        repositories.delete(id);
        notifyListeners();
      }),
    /** The listener is called after each write. */
    onChange: (listener: () => void): void => void listeners.push(listener),
  };
};

// Lists every column whose content depends on the server's key, and how a rotation rewrites it.
import { toSealContext as toSecondFactorContext } from '../../../access/second-factors.ts';
import { toSealContext as toUnlockKeyContext } from '../../../swarm/clusters/stored-unlock-keys.ts';
import { toSealContext as toLastKnownContext } from '../../../swarm/last-known/rows.ts';
import { toKey as toRegistryContext } from '../../../swarm/registries/saved.ts';
import { toSealContext as toFileContext } from '../../../swarm/versions/files.ts';
import { toSealContext as toVersionContext } from '../../../swarm/versions/store.ts';
import type { VersionSubject } from '../../../swarm/versions/version.ts';
import type { Reencryptor } from './reencryptor.ts';
import { createTableRewriter, type TableRewrite } from './rewrite-table.ts';

export type RotationContext = Reencryptor & {
  /** Hashes a stored hash with the new key; see hash-keys.ts. */
  rehash(hash: string): string;
  /** The new digest of each large file, by its old one. */
  fileDigests: Map<string, string>;
};

const defineRewrite = createTableRewriter<RotationContext>();

/** Replaces the strings that are stored under these names, at any depth. */
const replaceInJson = (
  json: string,
  names: readonly string[],
  replace: (value: string, parent: Record<string, unknown>) => string,
): string =>
  names.some((name) => json.includes(`"${name}":`))
    ? JSON.stringify(JSON.parse(json), function (this: Record<string, unknown>, name, value: unknown) {
        return names.includes(name) && typeof value === 'string' ? replace(value, this) : value;
      })
    : json;

const asSubject = <Row extends { kind: string }>(row: Row): Row & Pick<VersionSubject, 'kind'> =>
  row as Row & Pick<VersionSubject, 'kind'>;

/** In the order in which they run. */
export const keyedColumns: readonly TableRewrite<RotationContext>[] = [
  defineRewrite(
    'VersionFile',
    ['clusterId', 'kind', 'name', 'digest'],
    ['digest', 'contentSealed'],
    (row, { decrypt, fileDigests }) => {
      const opened = decrypt(['versions'], row.contentSealed, toFileContext(asSubject(row), row.digest));
      if (!opened) return row;
      const { text, newSeal } = opened;
      const digest = newSeal.digest(text);
      fileDigests.set(row.digest, digest);
      return { digest, contentSealed: newSeal.encrypt(text, toFileContext(asSubject(row), digest)) };
    },
  ),
  defineRewrite(
    'Version',
    ['clusterId', 'kind', 'name', 'number'],
    ['contentSealed', 'filesJson'],
    (row, { decrypt, fileDigests }) => {
      const context = toVersionContext(asSubject(row));
      const opened = decrypt(['versions'], row.contentSealed, context);
      if (!opened) return row;
      const toNewDigest = (digest: string): string => fileDigests.get(digest) ?? digest;
      return {
        contentSealed: opened.newSeal.encrypt(replaceInJson(opened.text, ['file'], toNewDigest), context),
        filesJson: JSON.stringify(JSON.parse(row.filesJson).map(toNewDigest)),
      };
    },
  ),
  defineRewrite('LastKnownObject', ['clusterId', 'key'], ['contentSealed'], (row, { reencrypt }) => ({
    contentSealed: reencrypt(['versions'], row.contentSealed, toLastKnownContext(row.clusterId, row.key)),
  })),
  defineRewrite(
    'RegistryCredentials',
    ['clusterId', 'registry'],
    ['passwordSealed'],
    (row, { reencrypt }) => ({
      passwordSealed: reencrypt(
        ['registries'],
        row.passwordSealed,
        toRegistryContext(row.clusterId, row.registry),
      ),
    }),
  ),
  defineRewrite('StoredUnlockKey', ['clusterId'], ['keySealed'], (row, { reencrypt }) => ({
    keySealed: reencrypt(['unlock keys'], row.keySealed, toUnlockKeyContext(row.clusterId)),
  })),
  defineRewrite(
    'Account',
    ['id'],
    ['totpSecretSealed'],
    ({ id, totpSecretSealed: sealed }, { reencrypt }) => ({
      totpSecretSealed: sealed && reencrypt(['second factors'], sealed, toSecondFactorContext(id)),
    }),
  ),
  defineRewrite('Webhook', ['id'], ['urlSealed', 'secretsJson', 'channelJson'], (row, { reencrypt }) => {
    const reencryptJson = (json: string, label: string): string =>
      replaceInJson(json, ['sealed'], (sealed) => reencrypt(['webhooks'], sealed, `${label} ${row.id}`));
    return {
      urlSealed: reencrypt(['webhooks'], row.urlSealed, `url ${row.id}`),
      secretsJson: reencryptJson(row.secretsJson, 'secret'),
      channelJson: row.channelJson && reencryptJson(row.channelJson, 'credentials'),
    };
  }),
  defineRewrite('Repository', ['id'], ['secretsSealed'], (row, { reencrypt }) => ({
    secretsSealed: reencrypt(['repositories'], row.secretsSealed, `repository ${row.id}`),
  })),
  defineRewrite('GitSource', ['id'], ['optionsSealed', 'statusJson'], (row, { reencrypt, rehash }) => ({
    optionsSealed: reencrypt(['git sources'], row.optionsSealed, `git source ${row.id}`),
    // An empty hash marks an attempt that has to be repeated.
    statusJson: replaceInJson(row.statusJson, ['inputHash'], (hash) => hash && rehash(hash)),
  })),
  defineRewrite('Operation', ['id'], ['inputHash', 'planJson'], (row, { reencrypt, rehash }) => ({
    inputHash: rehash(row.inputHash),
    planJson:
      row.planJson &&
      replaceInJson(row.planJson, ['sealed'], (sealed, { id }) =>
        typeof id === 'string' ? reencrypt(['webhooks', 'repositories'], sealed, `plan ${id}`) : sealed,
      ),
  })),
  defineRewrite('SwarmObject', ['clusterId', 'kind', 'id'], ['seenJson'], (row, { rehash }) => ({
    seenJson: replaceInJson(row.seenJson, ['envDigest', 'driverOptionsDigest'], (digest) =>
      digest.replace(/(?<=^[\w-]{8}:)[\w-]{43,64}$/, rehash),
    ),
  })),
];

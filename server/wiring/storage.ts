// Opens what the server stores: the database, the event log, the server's key and its TLS certificate.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { computePin } from '../../shared/certificate-pin.ts';
import type { Clock } from '../../shared/clock.ts';
import { getCertificateNames, openCertificate } from '../api/certificate.ts';
import { getPublicNames } from '../api/public-urls.ts';
import { createStandby } from '../api/standby.ts';
import type { Config } from '../config/config.ts';
import { assertDataNotLost } from '../features/admin/backup/check-database.ts';
import { readHashKeys } from '../features/admin/key-rotation/hash-keys.ts';
import {
  createKeyFile,
  finishKeyRotation,
  hasStagedKey,
  readRetiredKeys,
} from '../features/admin/key-rotation/key-files.ts';
import { isKeyOfDatabase } from '../features/admin/key-rotation/rotate-database.ts';
import { assertKeyMatches } from '../features/admin/startup/check-key.ts';
import { openServerIdentity, validateKeyFile } from '../hosts/agents/server-identity.ts';
import { markFolderAsUsed, openGeneration } from '../platform/database/generation.ts';
import { getOrCreateId, recordServerKey } from '../platform/database/metadata.ts';
import { createEvents } from '../platform/events/events.ts';
import type { Log } from '../platform/log.ts';
import { openDatabase } from './database.ts';

export type Storage = Awaited<ReturnType<typeof openStorage>>;

/** With a shared PostgreSQL, this resolves only once this server is the active one. */
export const openStorage = async ({
  config,
  migrations,
  onStandby,
  onLeaseLost,
  clock,
  log,
}: {
  config: Config;
  migrations: string;
  onStandby: () => void;
  onLeaseLost: (error: Error) => void;
  clock: Clock;
  log: Log;
}) => {
  const openTls = () =>
    openCertificate(config.tls, config.dataDir, getCertificateNames(config), getPublicNames(config));
  const standby = createStandby({ config, openTls, onStandby, log });
  const keyFile = join(config.dataDir, 'server-key.pem');
  const isShared = config.database !== null;
  let isTakeover = false;
  const db = await openDatabase({
    folder: config.dataDir,
    postgresUrl: config.database,
    migrations,
    validate: (state) => {
      assertDataNotLost(config.dataDir, state);
      assertKeyMatches(config.dataDir, state);
      if (!state.hasData && existsSync(keyFile))
        log.warn(
          {},
          `starting a new installation with the existing ${keyFile}. If this server had data, stop it and restore a backup`,
        );
    },
    onWaiting: (state) => {
      isTakeover = true;
      const problem = state.problem ?? validateKeyFile(keyFile, state.publicKey);
      if (problem === null && state.generation !== undefined)
        markFolderAsUsed(config.dataDir, state.generation);
      standby.update({ ...state, problem });
    },
    onLeaseLost,
    log,
  }).finally(standby.close);
  if ((await finishKeyRotation(db, config.dataDir)) !== null)
    log.warn(
      {},
      'finished an interrupted rotation of the server’s key; paste a new install command (skep host add) on each host',
    );
  else if (hasStagedKey(config.dataDir))
    log.warn(
      {},
      'skep-server rotate-key was interrupted before it changed anything; stop the server and run it again',
    );
  let certificate = await openTls();
  const dataGeneration = await openGeneration({
    db,
    clock,
    takeOver: config.takeOver,
    folder: isShared ? null : config.dataDir,
  });
  const generation = dataGeneration.id;
  const events = await createEvents({
    db,
    clock,
    generation,
    onAdvance: dataGeneration.recordEventSeq,
    maxRetained: config.eventsKept,
  });
  if (isShared) markFolderAsUsed(config.dataDir, generation);
  if (!existsSync(keyFile)) createKeyFile(config.dataDir);
  const identity = openServerIdentity({
    id: await getOrCreateId(db, 'id'),
    file: keyFile,
    retiredKeys: await readRetiredKeys(db),
  });
  const { publicKey, retiredKeys } = identity;
  if ((await recordServerKey(db, publicKey)) && !(await isKeyOfDatabase(db, identity)))
    log.warn(
      {},
      `another key than ${keyFile} signed the audit log last. To return to that key, stop the server, put the file back, and run skep-server give-up-key`,
    );
  return {
    db,
    events,
    dataGeneration,
    generation,
    identity,
    hashKeys: await readHashKeys(db, identity),
    /** Identifies this installation in exported and sealed audit logs. */
    installation: { server: identity.id, generation, publicKey, retiredKeys },
    /** Whether other servers can use the same database and take over. */
    isShared,
    /** Whether this server was a standby before it became active. */
    isTakeover,
    tls: {
      certificate: () => certificate,
      reload: async () => {
        certificate = await openTls();
        return certificate;
      },
      /** The pin of the self-signed certificate, or null if clients see another certificate or none. */
      pin: (): string | null =>
        certificate && config.tls?.kind === 'self-signed' && !config.behindProxy
          ? computePin(certificate.cert)
          : null,
    },
  };
};

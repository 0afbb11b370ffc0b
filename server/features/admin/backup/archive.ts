// Packs and unpacks backups. A backup is a gzipped tar file with the manifest first, so `tar xzf` also opens
// it.
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, rmSync, statSync, writeFileSync } from 'node:fs';
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { create, extract, list, type ReadEntry } from 'tar';
import { sh } from '../../../../shared/shell-quote.ts';
import { hashFile } from '../../../audit/sealed-file.ts';
import { BackupError } from './backup-error.ts';
import { isBackupPath, manifestFileName } from './data-folder.ts';
import { ageHeader, type Cipher, readIdentityFile } from './encryption.ts';
import { formatVersion, type Manifest, manifestHeaderSchema, manifestSchema } from './manifest.ts';

/** The manifest is read into memory at once. Each sealed audit log file adds 200 bytes to it. */
const maxManifestBytes = 16 * 1_024 * 1_024;

const invalidBackup = (message: string, cause?: unknown): BackupError =>
  new BackupError('bad', message, { cause });

const listFiles = async (folder: string): Promise<string[]> =>
  (await readdir(folder, { recursive: true }))
    .map(String)
    .filter((path) => path !== manifestFileName && statSync(join(folder, path)).isFile())
    .sort();

/** Writes `manifest.json` into the folder, then archives the folder to a stream. */
export const packBackup = async (
  folder: string,
  metadata: Omit<Manifest, 'files'>,
  out: Writable,
  encrypt?: Cipher,
): Promise<Manifest> => {
  const files: Manifest['files'] = [];
  for (const path of await listFiles(folder))
    files.push({
      path,
      size: statSync(join(folder, path)).size,
      sha256: await hashFile(join(folder, path)),
    });
  const manifest = { ...metadata, files };
  writeFileSync(join(folder, manifestFileName), `${JSON.stringify(manifest, null, 2)}\n`, { mode: 0o600 });
  const names = [manifestFileName, ...files.map(({ path }) => path)];
  // `follow` is needed because sealed files are staged as symbolic links to the originals.
  const archive = create({ cwd: folder, gzip: true, portable: true, follow: true, strict: true }, names);
  const bytes = Readable.from(archive, { objectMode: false });
  await pipeline(encrypt ? await encrypt(bytes) : bytes, out);
  return manifest;
};

const parseManifest = (text: string): Manifest => {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    throw invalidBackup(`its ${manifestFileName} is not JSON`, cause);
  }
  const header = manifestHeaderSchema.safeParse(json);
  if (!header.success) throw invalidBackup(`its ${manifestFileName} is not from a Skep backup`);
  if (header.data.formatVersion > formatVersion)
    throw invalidBackup(
      `it was made by Skep ${header.data.skepVersion} in format ${header.data.formatVersion}, but this version reads only up to ${formatVersion}; use that version of Skep`,
    );
  const manifest = manifestSchema.safeParse(json);
  if (!manifest.success) throw invalidBackup(`its ${manifestFileName} is damaged`);
  return manifest.data;
};

/**
 * Runs `read`, and then checks gzip's checksum, because tar stops at the last entry. Only that checksum covers the manifest.
 * @throws BackupError of kind `bad` if the file is not gzip or tar, or is truncated.
 */
const readArchive = async (file: string, read: () => Promise<void>): Promise<void> => {
  try {
    await read();
    const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
    await pipeline(createReadStream(file), createGunzip(), discard);
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    if (/^(Z_|TAR_)/.test(code) || (error instanceof Error && /^zlib: /.test(error.message)))
      throw invalidBackup('it is damaged, incomplete, or not a Skep backup', error);
    throw error;
  }
};

const isAllowed = (path: string, entry: Pick<ReadEntry, 'type'>): boolean =>
  entry.type === 'File' && isBackupPath(path);

const detectFormat = async (path: string): Promise<'gzip' | 'age' | null> => {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(ageHeader.length), 0, ageHeader.length, 0);
    if (buffer.toString() === ageHeader) return 'age';
    // An empty file counts as a truncated archive.
    return bytesRead === 0 || buffer.readUInt16BE() === 0x1f8b ? 'gzip' : null;
  } finally {
    await file.close();
  }
};

/** Decrypts the file to `target`, which only its owner can read. */
export const decryptFile = async (file: string, target: string, decrypt: Cipher): Promise<void> =>
  pipeline(await decrypt(createReadStream(file)), createWriteStream(target, { mode: 0o600 }));

/** The name is not a backup path, so no entry of the archive can replace the file. */
const decryptedFileName = 'decrypted.part';

/**
 * Unpacks a backup into an empty folder and checks each file against the manifest.
 * @param identityFile has the private key, if the backup is encrypted.
 * @throws BackupError that describes the problem.
 */
export const unpackBackup = async (
  source: string,
  folder: string,
  identityFile: string | undefined,
): Promise<Manifest> => {
  const format = await detectFormat(source);
  if (format === null)
    throw invalidBackup(
      `${source} is not a Skep backup. If it is encrypted, decrypt it first: ${sh`gpg --output skep.tar.gz --decrypt ${source}`}`,
    );
  const file = format === 'age' ? join(folder, decryptedFileName) : source;
  if (format === 'age') {
    if (identityFile === undefined)
      throw new BackupError(
        'cannot',
        `${source} is encrypted; name the file with its private key in --identity`,
      );
    await decryptFile(source, file, await readIdentityFile(identityFile));
  }
  const rejectedPaths: string[] = [];
  await readArchive(file, () =>
    extract({
      file,
      cwd: folder,
      strict: true,
      preserveOwner: false,
      umask: 0o077,
      filter: (path, entry) => {
        const allowed = 'type' in entry && isAllowed(path, entry);
        if (!allowed) rejectedPaths.push(path);
        return allowed;
      },
    }),
  );
  if (format === 'age') rmSync(file);
  if (rejectedPaths.length > 0)
    throw invalidBackup(
      `it contains ${rejectedPaths[0]?.replace(/[^ -~]/g, '?').slice(0, 200)}, which does not belong in a Skep backup`,
    );
  const size = statSync(join(folder, manifestFileName), { throwIfNoEntry: false })?.size;
  if (size === undefined) throw invalidBackup(`it has no ${manifestFileName}, so it is not a Skep backup`);
  if (size > maxManifestBytes) throw invalidBackup(`its ${manifestFileName} is damaged`);
  const manifest = parseManifest(await readFile(join(folder, manifestFileName), 'utf8'));
  const unpackedPaths = await listFiles(folder);
  for (const { path, size, sha256 } of manifest.files) {
    if (!unpackedPaths.includes(path)) throw invalidBackup(`${path} is missing`);
    if (statSync(join(folder, path)).size !== size || (await hashFile(join(folder, path))) !== sha256)
      throw invalidBackup(`${path} has changed since the backup was made`);
  }
  const unlisted = unpackedPaths.find((path) => !manifest.files.some((entry) => entry.path === path));
  if (unlisted !== undefined) throw invalidBackup(`it contains ${unlisted}, which is not in its manifest`);
  return manifest;
};

/** Reads a backup to the end and compares each file's checksum with the manifest, without unpacking it. */
export const verifyArchive = async (file: string, manifest: Manifest): Promise<void> => {
  const checksums = new Map<string, string>();
  const onEntry = async (entry: ReadEntry): Promise<void> => {
    const hash = createHash('sha256');
    for await (const chunk of entry.body) hash.update(chunk);
    checksums.set(entry.path, hash.digest('hex'));
  };
  await readArchive(file, () => list({ file, strict: true, onEntry }));
  const mismatch = manifest.files.find(({ path, sha256 }) => checksums.get(path) !== sha256);
  if (mismatch) throw invalidBackup(`${mismatch.path} was not written correctly; the disk may be failing`);
};

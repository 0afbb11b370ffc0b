// Implements GET, HEAD and PUT /containers/{id}/archive for the volume of a container that belongs to no task. Like a
// real engine, it answers 200 for an archive that lacks files or its end.
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Header } from 'tar';
import { ApiError } from './api-error.ts';
import { findPlainContainer } from './containers.ts';
import type { FaultRule } from './faults.ts';
import type { Engine, FileContent, Volume } from './model.ts';
import { appendContent, getFileSize, getVolumeFiles, measureVolume, readContent } from './volume-files.ts';

const BLOCK_SIZE = 512;

type Exchange = {
  request: IncomingMessage;
  response: ServerResponse;
  faultKind: FaultRule['kind'] | undefined;
  /** Applies the request's fault if it is for this moment. */
  isEndedByFault(when: FaultRule['when']): Promise<boolean>;
};

const getPadding = (size: number): number => (BLOCK_SIZE - (size % BLOCK_SIZE)) % BLOCK_SIZE;

const encodeHeader = (path: string, type: 'File' | 'Directory', size: number): Buffer => {
  const block = Buffer.alloc(BLOCK_SIZE);
  const mode = type === 'File' ? 0o644 : 0o755;
  new Header({ path, type, size, mode, uid: 0, gid: 0, mtime: new Date(0) }).encode(block);
  return block;
};

const flipBit = (content: FileContent): Buffer => {
  const copy = Buffer.concat([...readContent(content)]);
  copy[0] = (copy[0] ?? 0) ^ 1;
  return copy;
};

const sendArchive = async (volume: Volume, folder: string, exchange: Exchange): Promise<void> => {
  const { response, faultKind } = exchange;
  const closed = new AbortController();
  response.once('close', () => closed.abort());
  const write = async (chunk: Buffer): Promise<void> => {
    if (!response.write(chunk)) await once(response, 'drain', { signal: closed.signal });
  };
  response.writeHead(200, { 'Content-Type': 'application/x-tar' });
  await write(encodeHeader(`${folder}/`, 'Directory', 0));
  for (const [index, path] of [...getVolumeFiles(volume).keys()].sort().entries()) {
    const content = getVolumeFiles(volume).get(path);
    if (content === undefined) continue;
    await write(encodeHeader(`${folder}/${path}`, 'File', getFileSize(content)));
    for (const chunk of readContent(index === 0 && faultKind === 'flip-bit' ? flipBit(content) : content))
      await write(chunk);
    await write(Buffer.alloc(getPadding(getFileSize(content))));
    if (index > 0) continue;
    if (faultKind === 'cut') return void response.end();
    if (await exchange.isEndedByFault('during')) return;
  }
  if (!(await exchange.isEndedByFault('after'))) response.end(Buffer.alloc(2 * BLOCK_SIZE));
};

/** Returns a function that reads up to `maxLength` bytes, and none at the end of the request. */
const createReader = (request: IncomingMessage) => {
  const chunks: AsyncIterator<Buffer> = request[Symbol.asyncIterator]();
  let rest: Buffer = Buffer.alloc(0);
  return async (maxLength: number): Promise<Buffer> => {
    if (rest.length === 0) rest = (await chunks.next()).value ?? rest;
    const part = rest.subarray(0, maxLength);
    rest = rest.subarray(part.length);
    return part;
  };
};

const receiveArchive = async (
  engine: Engine,
  volume: Volume,
  folder: string,
  exchange: Exchange,
): Promise<void> => {
  const read = createReader(exchange.request);
  const readExactly = async (length: number): Promise<Buffer> => {
    const part = length === 0 ? Buffer.alloc(0) : await read(length);
    return part.length === 0 ? part : Buffer.concat([part, await readExactly(length - part.length)]);
  };
  const files = getVolumeFiles(volume);
  volume.files = files;
  let freeBytes = [...engine.disk.volumes.values()].reduce(
    (free, other) => free - measureVolume(other),
    engine.disk.capacityBytes,
  );
  for (let count = 0; ;) {
    const block = await readExactly(BLOCK_SIZE);
    if (block.length === 0 || block.every((byte) => byte === 0)) break;
    if (block.length < BLOCK_SIZE) throw new ApiError(500, 'unexpected EOF');
    const { path = '', type, size = 0 } = new Header(block);
    if (type !== 'File') continue;
    const name = path.slice(folder.length + 1);
    files.set(name, 0);
    for (let left = size; left > 0;) {
      const chunk = await read(left);
      if (chunk.length === 0) throw new ApiError(500, 'unexpected EOF');
      freeBytes -= chunk.length;
      if (freeBytes < 0) throw new ApiError(500, `write /${path}: no space left on device`);
      files.set(name, appendContent(files.get(name) ?? 0, chunk));
      left -= chunk.length;
    }
    await readExactly(getPadding(size));
    count += 1;
    if (count > 1) continue;
    if (exchange.faultKind === 'flip-bit') files.set(name, flipBit(files.get(name) ?? 0));
    if (exchange.faultKind === 'cut') break;
    if (await exchange.isEndedByFault('during')) return;
  }
  while ((await read(Number.POSITIVE_INFINITY)).length > 0);
  if (!(await exchange.isEndedByFault('after')))
    exchange.response.writeHead(200, { 'Content-Length': 0 }).end();
};

/** @throws ApiError 404 if the container or the path does not exist, or 500 if an import fails. */
export const serveArchive = async (
  engine: Engine,
  { container, path }: { container: string; path: string },
  exchange: Exchange,
): Promise<void> => {
  const [, found] = findPlainContainer(engine, container) ?? [];
  if (!found) throw new ApiError(404, `No such container: ${container}`);
  const { method } = exchange.request;
  const [mount] = found.mounts;
  const volume = engine.disk.volumes.get(mount?.volume ?? '');
  const notFound = new ApiError(404, `Could not find the file ${path} in container ${container}`);
  if (!mount || !volume) throw notFound;
  const folder = mount.target.slice(1);
  if (method === 'PUT' && path === '/') {
    if (mount.isReadOnly) throw new ApiError(500, `lchown ${mount.target}: read-only file system`);
    return receiveArchive(engine, volume, folder, exchange);
  }
  if (method === 'GET' && path === mount.target) return sendArchive(volume, folder, exchange);
  if (method !== 'HEAD' || !getVolumeFiles(volume).has(path.slice(mount.target.length + 1))) throw notFound;
  exchange.response.writeHead(200).end();
};

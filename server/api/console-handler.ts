// Serves the console's files from memory. They are read once at startup, so updating them while the server
// runs cannot mix two versions.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join, relative } from 'node:path';
import { lookup } from 'mrmime';
import { acceptsEncoding } from './negotiate.ts';

/** @returns false if there is no such file, in which case nothing was sent. */
export type ConsoleHandler = (request: IncomingMessage, response: ServerResponse, path: string) => boolean;

/** The encodings are in order of preference. The build writes the compressed variants next to each file. */
const encodings = [
  { name: 'br', extension: '.br' },
  { name: 'gzip', extension: '.gz' },
] as const;

type CompressedVariant = { encoding: string; bytes: Buffer };
type StaticFile = {
  type: string;
  etag: string;
  cacheControl: string;
  bytes: Buffer;
  compressed: readonly CompressedVariant[];
};

/** Without these headers, third-party frames and scripts could make use of the session cookie. */
const headers = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; font-src 'self'; connect-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
} as const;

/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000;

const readFiles = (folder: string): ReadonlyMap<string, StaticFile> => {
  const contents = new Map(
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [`/${relative(folder, path).replaceAll('\\', '/')}`, readFileSync(path)]),
  );
  const toStaticFile = (path: string, bytes: Buffer): StaticFile => {
    const type = lookup(path) ?? 'application/octet-stream';
    const compressed = encodings.flatMap(({ name, extension }): CompressedVariant[] => {
      const body = contents.get(`${path}${extension}`);
      return body ? [{ encoding: name, bytes: body }] : [];
    });
    return {
      type: type.startsWith('text/') ? `${type}; charset=utf-8` : type,
      // The ETag is weak, because it is the same for all encodings.
      etag: `W/"${createHash('sha256').update(bytes).digest('base64url').slice(0, 22)}"`,
      // Only the file names in /assets/ change with their contents.
      cacheControl: path.startsWith('/assets/') ? 'public, max-age=31536000, immutable' : 'no-cache',
      bytes,
      compressed,
    };
  };
  const isCompressedVariant = (path: string): boolean =>
    encodings.some(
      ({ extension }) => path.endsWith(extension) && contents.has(path.slice(0, -extension.length)),
    );
  return new Map(
    [...contents].flatMap(([path, bytes]) =>
      isCompressedVariant(path) ? [] : [[path, toStaticFile(path, bytes)] as const],
    ),
  );
};

const sendFile = (
  { method, headers: requestHeaders }: IncomingMessage,
  response: ServerResponse,
  { type, etag, cacheControl, bytes, compressed }: StaticFile,
): void => {
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
  response.setHeader('cache-control', cacheControl).setHeader('etag', etag);
  if (compressed.length > 0) response.setHeader('vary', 'Accept-Encoding');
  if (requestHeaders['if-none-match']?.includes(etag)) {
    response.writeHead(304).end();
    return;
  }
  const body = compressed.find(({ encoding }) =>
    acceptsEncoding(requestHeaders['accept-encoding'], encoding),
  ) ?? {
    encoding: null,
    bytes,
  };
  if (body.encoding !== null) response.setHeader('content-encoding', body.encoding);
  response.setTimeout(idleTimeoutMs, () => response.destroy());
  response.writeHead(200, { 'content-type': type, 'content-length': body.bytes.length });
  response.end(method === 'HEAD' ? undefined : body.bytes);
};

/**
 * @param folder the folder of the built console, or null if it was not built.
 * @returns null if there is no index.html.
 */
export const createConsoleHandler = (folder: string | null): ConsoleHandler | null => {
  const files = folder === null ? new Map<string, StaticFile>() : readFiles(folder);
  const indexPage = files.get('/index.html');
  if (!indexPage) return null;
  return (request, response, path) => {
    if (request.method !== 'GET' && request.method !== 'HEAD') return false;
    // The console does its own routing, so every page that a browser requests is served as index.html.
    const isPage = path === '/' || request.headers.accept?.includes('text/html') === true;
    const file = files.get(path) ?? (isPage ? indexPage : undefined);
    if (file) sendFile(request, response, file);
    return file !== undefined;
  };
};

// Names the largest files of a request that was rejected as too large. The server cannot do that, because it
// did not read them.
import { type FileSize, formatLargestFiles } from '../stack-file/limits.ts';

const findFiles = (value: unknown): FileSize[] => {
  if (typeof value !== 'object' || value === null) return [];
  const { path, name, content, encoding } = value as Record<string, unknown>;
  if (typeof content !== 'string') return Object.values(value).flatMap(findFiles);
  return [[String(path ?? name), Buffer.byteLength(content, encoding === 'BASE64' ? 'base64' : 'utf8')]];
};

/** Adds the largest files to the message of an HTTP 413 error. Other errors are returned unchanged. */
export const withLargestFiles = (error: unknown, variables: object): unknown => {
  // Both the server and a proxy in front of it refuse with this status.
  if (!(error instanceof Error && 'status' in error && error.status === 413)) return error;
  const files = findFiles(variables);
  if (files.length > 0) error.message += `; the largest files are ${formatLargestFiles(files)}`;
  return error;
};

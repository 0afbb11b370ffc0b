// Joins paths like Go's filepath. It avoids node:path because the console runs this code in a browser.

export const isAbsolute = (path: string): boolean => /^(?:\/|[a-z]:[\\/]|\\\\[^.\\])/i.test(path);

const normalizePath = (path: string): string => {
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
};

/** An absolute path is returned unchanged. */
export const toAbsolutePath = (folder: string, path: string): string =>
  isAbsolute(path) ? path : normalizePath(`${folder}/${path}`);

/** Like Docker, this also replaces the ~ in ~x. */
export const expandHome = (path: string, home: string | null): string =>
  path.startsWith('~') && home !== null ? home + path.slice(1) : path;

// Writes build output atomically, so that a process that starts during a build never reads half a file.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** @param {readonly import('./bundle-options.mjs').OutputFile[]} files */
export const writeFilesAtomically = (files) => {
  for (const { path, contents } of files) {
    mkdirSync(dirname(path), { recursive: true });
    const temporary = `${path}.${process.pid}`;
    writeFileSync(temporary, contents);
    renameSync(temporary, path);
  }
};

// Reports changes of the source files in folders and their subfolders.
import { type FSWatcher, readdirSync, watch } from 'node:fs';
import { extname, join } from 'node:path';

/** An editor can save a file in several steps, and a formatter saves several files. */
const debounceMs = 50;
/** A name without an extension can be a folder. Swap and backup files of editors have other extensions. */
const watchedExtensions = new Set(['.ts', '.json', '']);

const listFolders = (folder: string): string[] => [
  folder,
  ...readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => listFolders(join(folder, name))),
];

/**
 * Each folder gets its own watcher, because Node's recursive one watches single files on Linux, and so loses a file
 * that an editor replaces.
 * @returns a function that stops watching.
 */
export const watchFolders = (roots: readonly string[], onChange: () => void): (() => void) => {
  let watchers: FSWatcher[] = [];
  let timer: NodeJS.Timeout | undefined;
  const closeWatchers = (): void => {
    for (const watcher of watchers) watcher.close();
    watchers = [];
  };
  const openWatchers = (): void => {
    for (const folder of roots.flatMap(listFolders))
      watchers.push(
        watch(folder, (_, name) => watchedExtensions.has(extname(name ?? '')) && scheduleReport()),
      );
  };
  const report = (): void => {
    // Folders may have been added or replaced. `onChange` follows, so it sees what changes in between.
    closeWatchers();
    try {
      openWatchers();
    } catch (error) {
      // A folder can vanish while it is listed, for example during `git switch`.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      scheduleReport();
      return;
    }
    onChange();
  };
  const scheduleReport = (): void => {
    clearTimeout(timer);
    timer = setTimeout(report, debounceMs);
  };
  openWatchers();
  return () => {
    clearTimeout(timer);
    closeWatchers();
  };
};

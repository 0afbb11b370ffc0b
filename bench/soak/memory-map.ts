// Splits the resident memory of a process by the kind of mapping (see `smaps` in proc(5)).

export type ResidentMemory = {
  rssKb: number;
  /** The main thread's malloc heap, which has SQLite's page cache. */
  mallocKb: number;
  /** Mapped files, mostly Node's program. */
  filesKb: number;
};

export const parseMemoryMap = (smaps: string): ResidentMemory => {
  const mappings = [...smaps.matchAll(/^[0-9a-f]+-[0-9a-f]+(?: \S+){4} *(.*)\n[\s\S]*?^Rss: +(\d+) kB/gm)];
  const sumKb = (name: RegExp): number =>
    mappings.reduce((sum, [, path = '', kb]) => sum + (name.test(path) ? Number(kb) : 0), 0);
  return { rssKb: sumKb(/^/), mallocKb: sumKb(/^\[heap]$/), filesKb: sumKb(/^\//) };
};

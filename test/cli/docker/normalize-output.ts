// Normalizes output for comparison by removing times, column widths and the ids of this run.

const timePattern =
  /(?:less than a|about an?|\d+) (?:second|minute|hour)s? ago|\d{4}-\d\d-\d\d[T ][\d:.]+(?:Z| \+0000 utc)?/gi;

/** Sorts the keys of JSON objects, because docker sorts those of maps. */
const sortJsonKeys = (line: string): string =>
  /^\{".*\}$/.test(line)
    ? JSON.stringify(JSON.parse(line), (_, value) =>
        value !== null && typeof value === 'object' && !Array.isArray(value)
          ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
          : value,
      )
    : line;

export const normalizeOutput = (
  out: string,
  names: ReadonlyMap<string, string>,
  hostnames: readonly string[],
): string[] => {
  let text = out
    .replace(timePattern, 'TIME')
    .replace(/SWM(TKN|KEY)-\S+/g, 'SECRET')
    .replace(/(Public Key:\s*)\S+/g, '$1KEY')
    .replace(/-----BEGIN.*-----/gs, 'PEM');
  for (const [id, name] of names) text = text.replaceAll(id, name).replaceAll(id.slice(0, 12), name);
  for (const [index, hostname] of hostnames.entries()) text = text.replaceAll(hostname, `host-${index}`);
  return (
    text
      .split('\n')
      .map((line) => sortJsonKeys(line.replace(/\s+/g, ' ').trim()))
      // Drops blank lines and headings without a value.
      .filter((line) => line !== '' && !/^\w[\w ]*:$/.test(line))
      // Docker has no kinds of service.
      .filter((line) => !line.startsWith('Kind: '))
  );
};

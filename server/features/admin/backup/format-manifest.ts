// Formats the summary of a backup that the subcommands print.
import type { Manifest } from './manifest.ts';

export const formatManifest = ({
  madeAt,
  skepVersion,
  head,
  generation,
  records,
  files,
}: Manifest): string => {
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  return [
    `  made         ${madeAt} by Skep ${skepVersion}`,
    `  history      ${head === null ? 'empty' : `up to record ${head.seq}, ${head.hash}`}`,
    `  generation   ${generation}`,
    `  rows         ${Object.values(records).reduce((sum, rows) => sum + rows, 0)} in ${Object.keys(records).length} tables`,
    `  files        ${files.map(({ path }) => path).join(', ')} (${bytes} bytes)`,
  ].join('\n');
};

// Words the reasons for which the inputs of a followed stack cannot be deployed.

import { abbreviateList } from '../../../../../shared/format-names.ts';
import { groupBy } from '../../../../../shared/group-by.ts';
import { type Diagnostic, formatDiagnostic } from '../../../../../stack-file/value.ts';
import type { Obstacle } from './inputs.ts';
import { maskDiagnostic, maskMessage, type StoredValueUse } from './stored-values.ts';

const maxListed = 20;

const formatVariables = (names: readonly string[]): string =>
  `${names.length === 1 ? 'variable' : 'variables'} ${abbreviateList(names, maxListed).join(', ')}`;

export const findVariablesObstacle = (summary: {
  unconfirmedVariables: readonly string[];
  missingVariables: readonly string[];
}): Obstacle | null => {
  const { unconfirmedVariables: unconfirmed, missingVariables: missing } = summary;
  if (unconfirmed.length > 0)
    return {
      status: 'UNCONFIRMED_VARIABLES',
      message: `the files use the repository's ${formatVariables(unconfirmed)}, which nobody has confirmed for this stack`,
      hint: 'review the commit, then confirm with skep stack follow',
    };
  if (missing.length === 0) return null;
  return {
    status: 'MISSING_VARIABLES',
    message: `the ${formatVariables(missing)} ${missing.length === 1 ? 'is' : 'are'} not set`,
    hint: `store values with --variables-file of skep repo update or skep stack follow, write a default such as \${NAME:-}, or write $$ for a dollar sign`,
  };
};

/** Returns one obstacle for all files that have the same status. */
export const listFilesObstacles = (
  obstacles: readonly Obstacle[],
  uses: readonly StoredValueUse[],
): Obstacle[] => {
  const inPaths = uses.filter(({ field }) => ['file', 'env_file', 'volumes'].includes(field));
  return [...groupBy(obstacles, ({ status }) => status).values()].flatMap((group) => {
    const messages = group.map(({ message }) => maskMessage(message, inPaths));
    return group[0]
      ? [{ ...group[0], message: abbreviateList([...new Set(messages)], maxListed).join('\n') }]
      : [];
  });
};

/** The result has the status of the first obstacle, and the lines of all. */
export const joinObstacles = (obstacles: readonly Obstacle[]): Obstacle | undefined =>
  obstacles[0] && {
    ...obstacles[0],
    message: obstacles.map(({ message }) => message).join('\n'),
    hint: [...new Set(obstacles.map(({ hint }) => hint))].join('\n'),
  };

const formatDiagnostics = (diagnostics: readonly Diagnostic[], uses: readonly StoredValueUse[]): string =>
  abbreviateList(
    diagnostics.map((diagnostic) => formatDiagnostic(maskDiagnostic(diagnostic, uses))),
    maxListed,
  ).join('\n');

export const toInvalidFile = (
  problems: readonly Diagnostic[],
  uses: readonly StoredValueUse[],
): Obstacle => ({
  status: 'INVALID_FILE',
  message: formatDiagnostics(problems, uses),
  hint: 'correct the file, and push a commit',
});

export const toRelativeMount = (
  problems: readonly Diagnostic[],
  uses: readonly StoredValueUse[],
): Obstacle => ({
  status: 'RELATIVE_MOUNT',
  message: formatDiagnostics(problems, uses),
  hint: 'follow with --mounts-as-configs to deliver committed files as configs, or with --host-folder FOLDER to mount that folder of the nodes',
});

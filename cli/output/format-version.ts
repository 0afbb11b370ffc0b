// Formats the content of a version, and the differences between two versions.
import { diffLines } from '../../shared/line-diff.ts';
import { toPrintable, toSingleLine } from '../../shared/printable.ts';
import type { VersionContentQuery, VersionDiffQuery } from '../generated/documents.ts';
import { formatValue } from './print.ts';

type Content = NonNullable<VersionContentQuery['versionContent']>;
type Difference = NonNullable<VersionDiffQuery['versionDiff']>[number];

const contextLines = 2;
const markers = { SAME: ' ', REMOVED: '-', ADDED: '+' } as const;

const formatSection = (title: string, text: string): string =>
  `# ${toSingleLine(title)}\n${toPrintable(text.replaceAll('\r\n', '\n').trimEnd())}`;

/** Prints the stack files and variables, or the specs if the version has no files. */
export const formatVersionContent = ({ files, variables, services, configs }: Content): string =>
  [
    ...files.map(({ name, content }) => formatSection(name, content)),
    ...(files.length > 0 ? [] : services).map(({ name, spec }) =>
      formatSection(`service ${name}`, JSON.stringify(spec, null, 2)),
    ),
    ...(variables.length === 0
      ? []
      : [
          formatSection(
            'variables',
            variables.map(({ name, value }) => toSingleLine(`${name}=${value ?? '(hidden)'}`)).join('\n'),
          ),
        ]),
    ...configs.flatMap(({ name, text }) => (text === null ? [] : [formatSection(`config ${name}`, text)])),
  ].join('\n\n');

const formatTextChanges = (oldText: string, newText: string): string[] => {
  const lines = diffLines(oldText, newText);
  const isNearChange = (index: number): boolean =>
    lines
      .slice(Math.max(0, index - contextLines), index + contextLines + 1)
      .some(({ kind }) => kind !== 'SAME');
  return lines.flatMap(({ kind, text }, index) => {
    if (isNearChange(index)) return [`${markers[kind]} ${text}`];
    return index > 0 && isNearChange(index - 1) ? ['  …'] : [];
  });
};

export const formatVersionDiff = (differences: readonly Difference[]): string =>
  differences
    .flatMap(({ kind, name, change, changes, oldText, newText }) => [
      `${kind.toLowerCase()} ${name}: ${change.toLowerCase()}`,
      ...changes.map(({ path, old, new: next }) => `  ${path}: ${formatValue(old)} → ${formatValue(next)}`),
      ...formatTextChanges(oldText ?? '', newText ?? '').map((line) => `  ${line}`),
    ])
    .map(toSingleLine)
    .join('\n') || 'No differences.';

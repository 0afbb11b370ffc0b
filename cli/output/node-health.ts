// Prints the health of nodes. Servers up to 0.4.0 report none.
import { toSingleLine } from '../../shared/printable.ts';
import type { NodeHealthFieldsFragment } from '../generated/documents.ts';
import type { Session } from '../session.ts';
import { capitalize } from './print.ts';

type Node = Partial<NodeHealthFieldsFragment>;

const maxWarnings = 10;

export const formatHealth = ({ health }: Node): string => (health ? capitalize(health.state) : '');

/** The table keeps Docker's columns, which scripts parse, so this writes to standard error. */
export const warnAboutHealth = (session: Session, nodes: readonly Node[]): void => {
  const summaries = nodes.flatMap(({ health }) => (health?.cause ? health.summary : []));
  for (const summary of summaries.slice(0, maxWarnings)) session.err(`Warning: ${toSingleLine(summary)}`);
  if (summaries.length > maxWarnings)
    session.err(
      `Warning: ${summaries.length} nodes are not healthy. List them all: skep node ls --format '{{.Hostname}} {{.Health}}'`,
    );
};

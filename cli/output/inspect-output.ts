// Prints the output of `inspect` for services, nodes, networks, secrets and configs: as JSON, in a readable
// format, or with a Go template.
import type { Command } from 'commander';
import type { Session } from '../session.ts';
import { parseTemplate } from './template.ts';

export type PrettyOptions = { pretty?: boolean };

export const addPrettyOption = (command: Command): Command =>
  command.option('--pretty', 'print in a human-readable format');

/**
 * @param toDockerObject returns the object that Docker's templates expect
 * @param toJson returns the object to print when no format is set
 */
export const printInspected = <Item extends object>(
  session: Session,
  items: readonly Item[],
  { pretty }: PrettyOptions,
  toDockerObject: (item: Item) => object,
  formatPretty: (item: Item) => string,
  toJson: (item: Item) => object = (item) => item,
): void => {
  if (session.template !== undefined) {
    const render = parseTemplate(session.template);
    for (const item of items) session.out(render(toDockerObject(item)));
  } else if (pretty) session.out(items.map(formatPretty).join('\n\n'));
  else session.out(JSON.stringify(items.map(toJson), null, 4));
};

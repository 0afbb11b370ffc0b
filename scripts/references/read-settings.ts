// Extracts the settings of server and agent from the comments and schemas in their config.ts.
import { readFileSync } from 'node:fs';

export type Setting = { name: string; value: string; meaning: string };

/**
 * @param path a config.ts.
 * @throws Error if a setting has no comment on the line above it.
 */
export const readSettings = (path: string): Setting[] => {
  const text = readFileSync(path, 'utf8');
  const settings = [...text.matchAll(/^ {2}\/\*\* (.+) \*\/\n {2}([A-Z_]+): (.+(?:\n {4}.+)*),$/gm)].map(
    ([, meaning = '', name = '', type = '']) => {
      // Matches the default in the syntax of both zod and zod/mini.
      const [, literal = ''] = /(?:\.default\(|_default\(.*, )([\w'"./-]+)\)/s.exec(type) ?? [];
      // Released versions call the schema of a yes/no setting `yes`.
      const value = ['yes', 'yesNoSchema'].includes(type)
        ? 'no'
        : literal.replaceAll(/['"]|(?<=\d)_(?=\d)/g, '');
      return { name, value, meaning };
    },
  );
  if (settings.length !== text.match(/^ {2}[A-Z_]+: /gm)?.length)
    throw new Error(`${path} has a setting without a comment`);
  return settings;
};

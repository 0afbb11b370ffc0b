// Scans the source text for imports, direct reads of the time and loops.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const checkout = fileURLToPath(new URL('..', import.meta.url));

export type Import = {
  /** The path of the importing file, relative to the repository root: `server/swarm/nodes/roles.ts`. */
  from: string;
  /** The path of the imported file, also relative to the root, or the package name as written. */
  to: string;
  isTypeOnly: boolean;
};

export type Source = {
  path: string;
  lineCount: number;
  imports: readonly Import[];
  /** Whether the file uses timers or the system time directly instead of an injected clock. */
  readsTime: boolean;
  /** Whether the file repeats work on a timer or until it is stopped, without `createLoop`. */
  hasOwnLoop: boolean;
};

const importPattern = /^(import|export)\s+(type\s+)?(?:[^'";]*?\sfrom\s+)?'([^']+)'/gm;
const directTimePattern =
  /(?<![.\w])(setTimeout|setInterval)\b|\bperformance\.now|\bDate\.now|\bnew Date\(\)|\bAbortSignal\.timeout|\bhrtime\b/;
const ownLoopPattern = /\bclock\.every\(|\bwhile \(!stopping\b/;
const dynamicImportPattern = /\bimport\(\s*'([^']+)'/g;

const readImports = (path: string, text: string): Import[] => {
  const resolveTarget = (target: string): string =>
    target.startsWith('.') ? relative(checkout, join(checkout, dirname(path), target)) : target;
  return [
    ...[...text.matchAll(importPattern)].map(([, , type, target = '']) => ({
      from: path,
      to: resolveTarget(target),
      isTypeOnly: type !== undefined,
    })),
    ...[...text.matchAll(dynamicImportPattern)].map(([, target = '']) => ({
      from: path,
      to: resolveTarget(target),
      isTypeOnly: false,
    })),
  ];
};

/** Reads all TypeScript files below a folder of the repository. */
export const readSources = (folder: string): Source[] =>
  readdirSync(join(checkout, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.tsx?$/.test(name))
    .sort()
    .map((name) => {
      const path = `${folder}/${name}`;
      const text = readFileSync(join(checkout, path), 'utf8');
      return {
        path,
        lineCount: text.split('\n').length - 1,
        imports: readImports(path, text),
        readsTime: directTimePattern.test(text),
        hasOwnLoop: ownLoopPattern.test(text),
      };
    });

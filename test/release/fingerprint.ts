// Hashes the files on which the result of a check depends, so that a result outlives commits that do not touch them.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { Check } from './plan.ts';

export type Fingerprint = { product: string; test: string };

/** The files of a checkout, with the hash of each one's content. */
export type Checkout = { hashes: ReadonlyMap<string, string>; readText: (path: string) => string };

/** Everything else is product code, so a new folder counts until it is listed here. */
const nonProduct =
  /^(test|lab|bench|docs(?!\/examples\/dashboard\/)|\.ci|\.github|packages\/manual)\/|\.md$|^(biome\.json|knip\.jsonc|vitest\.config\.ts|\.gitignore)$/;

/** A pass remains evidence about the product when the harness changes. CI tests the harness. */
const harness = /^(test\/support|lab)\//;

/** Inputs that these tests do not name. */
const impliedInputs: readonly { tests: RegExp; inputs: RegExp }[] = [
  { tests: /^test\/lab\//, inputs: /^lab\// },
  { tests: /^test\/e2e\/docs\/[^.]+\.test\.ts$/, inputs: /^docs\/|\.md$/ },
];

/** Matches imports and other paths in quotes, up to a template's first placeholder. */
const quotedPath = /(?<=['`])[\w./-]+(?=['`$])/g;
const dataFolder = /^(docs|test\/fixtures)(\/|$)/;

/** Returns a function that reads the tracked and untracked files. It hashes a file again only if it was written. */
export const createCheckoutReader = (root: string): (() => Checkout) => {
  const cache = new Map<string, { ctimeMs: number; digest: string }>();
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  return () => {
    const hashes = new Map<string, string>();
    const paths = execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 }).split('\0');
    for (const path of paths.sort()) {
      const stats = statSync(join(root, path), { throwIfNoEntry: false });
      if (!stats?.isFile()) continue;
      const cached = cache.get(path);
      const { ctimeMs } = stats;
      const digest =
        cached?.ctimeMs === ctimeMs ? cached.digest : hash('sha256', readFileSync(join(root, path)));
      cache.set(path, { ctimeMs, digest });
      hashes.set(path, digest);
    }
    return { hashes, readText: (path) => readFileSync(join(root, path), 'utf8') };
  };
};

export const listProductChanges = (before: Checkout, after: Checkout): string[] =>
  [...new Set([...before.hashes.keys(), ...after.hashes.keys()])].filter(
    (path) => before.hashes.get(path) !== after.hashes.get(path) && !nonProduct.test(path),
  );

/** Returns a function that fingerprints checks. A test's inputs are its file and the helpers, pages and fixtures that it names. */
export const createFingerprinter = ({ hashes, readText }: Checkout): ((check: Check) => Fingerprint) => {
  const paths = [...hashes.keys()];
  const hashFiles = (files: readonly string[]): string =>
    hash('sha256', files.map((path) => `${path} ${hashes.get(path)}\n`).join('')).slice(0, 12);
  const product = hashFiles(paths.filter((path) => !nonProduct.test(path)));

  const expand = (path: string): string[] => {
    if (hashes.has(path)) return nonProduct.test(path) && !harness.test(path) ? [path] : [];
    return dataFolder.test(path) ? paths.filter((file) => file.startsWith(path)) : [];
  };
  const references = new Map<string, string[]>();
  const listReferences = (file: string): string[] => {
    const found =
      references.get(file) ??
      (readText(file).match(quotedPath) ?? []).flatMap((path) =>
        expand(path.startsWith('.') ? posix.join(posix.dirname(file), path) : path),
      );
    references.set(file, found);
    return found;
  };
  const listInputs = (entry: string): string[] => {
    const inputs = new Set([entry]);
    for (const file of inputs)
      if (file.endsWith('.ts') && hashes.has(file)) for (const path of listReferences(file)) inputs.add(path);
    for (const implied of impliedInputs.filter(({ tests }) => tests.test(entry)))
      for (const path of paths) if (implied.inputs.test(path)) inputs.add(path);
    return [...inputs].sort();
  };
  return ({ entry }) => ({ product, test: hashFiles(entry === undefined ? paths : listInputs(entry)) });
};

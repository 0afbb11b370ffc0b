// Plans the suite `--affected`: its files, their order, and the report of what it left out.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { CliOptions, Reporter } from 'vitest/node';
import { createListSequencer } from '../sequencer.ts';
import { readChangedFiles } from './changed-files.ts';
import { selectAffectedTests } from './select-tests.ts';

type AffectedRun = { files: string[]; sequence: CliOptions['sequence']; reporter: Reporter };

export const planAffectedRun = (root: string, log: (line: string) => void): AffectedRun => {
  const { base, files: changedFiles } = readChangedFiles(root, process.env.SKEP_TEST_BASE);
  const longFiles = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.long.test.ts'))
    .map((path) => `test/${path}`);
  const files = selectAffectedTests(changedFiles, longFiles.sort());
  log(`${files.length} of ${longFiles.length} long test files concern the changes since ${base.slice(0, 8)}`);

  const reporter: Reporter = {
    onTestRunEnd: (modules) => {
      const notStarted = modules.filter((module) => module.children.size === 0 && module.ok());
      const paths = new Set(notStarted.map(({ relativeModuleId }) => relativeModuleId));
      if (paths.size === 0) return;
      log(`no time was left for ${paths.size} of them. To run these too: npm test -- --affected`);
      for (const file of files.filter((path) => paths.has(path))) log(`left out: ${file}`);
    },
  };
  return { files, sequence: { sequencer: createListSequencer(root, files) }, reporter };
};

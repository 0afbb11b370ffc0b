// Implements `npm test -- --release`.
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { findRealEngineBlocker } from '../../lab/engines/can-run.ts';
import { getLabFolder } from '../../lab/engines/lab.ts';
import { removeAbandonedLabs } from '../../lab/engines/lab-claims.ts';
import { readChangedFiles } from '../affected/changed-files.ts';
import { selectAffectedTests } from '../affected/select-tests.ts';
import { corePromises, furtherPromises } from '../promises/list.ts';
import { createCheckoutReader, createFingerprinter } from './fingerprint.ts';
import { type Check, listReleaseChecks, releaseSuites } from './plan.ts';
import { printReport } from './report.ts';
import { readResults } from './results.ts';
import { runChecks } from './run-checks.ts';
import { listForeignSettings, selectChecks } from './select-checks.ts';
import { type CheckStatus, isOpen, listStatuses, toBatches } from './status.ts';

export const releaseUsage = [
  'Usage: npm test -- --release [OPTION…] [FILE…]',
  '',
  'Runs the checks that have not passed on the current code. Stop it at any time, and run it again to continue.',
  'FILE selects the checks whose path or command contains this text.',
  '',
  '  --status          runs nothing, and lists the checks that have not passed',
  '  --suite NAME,…    selects suites',
  '  --affected        selects the static checks and the tests that concern the changes since SKEP_TEST_BASE',
  '  --accept-earlier  does not repeat the checks that passed on earlier code',
  '  --maxWorkers N    runs this many files at once',
  '',
  `Suites, in their order: ${releaseSuites.join(', ')}`,
].join('\n');

const log = (line: string): void => console.log(`release: ${line}`);

const parseOptions = (args: readonly string[]) =>
  parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      release: { type: 'boolean' },
      status: { type: 'boolean', default: false },
      suite: { type: 'string', multiple: true, default: [] },
      affected: { type: 'boolean', default: false },
      'accept-earlier': { type: 'boolean', default: false },
      maxWorkers: { type: 'string' },
    },
  });

const listAffectedFiles = (root: string, checks: readonly Check[]): string[] => {
  const files = new Set(checks.filter(({ command }) => !command).map(({ name }) => name));
  const { base, files: changedFiles } = readChangedFiles(root, process.env.SKEP_TEST_BASE);
  log(`selecting the tests that concern the changes since ${base.slice(0, 8)}`);
  return selectAffectedTests(changedFiles, [...files]);
};

const abortOnSignals = (): AbortSignal => {
  const controller = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => controller.abort());
  return controller.signal;
};

/** @returns whether all selected checks have passed. */
export const checkRelease = async (root: string, args: readonly string[]): Promise<boolean> => {
  const { values, positionals } = parseOptions(args);
  const settings = listForeignSettings(process.env);
  if (settings.length > 0)
    throw new Error(`The release check configures the tests itself. Run: unset ${settings.join(' ')}`);
  if (values.maxWorkers !== undefined && !/^[1-9]\d*$/.test(values.maxWorkers))
    throw new Error('--maxWorkers takes a positive number');

  const allChecks = listReleaseChecks(root);
  const checks = selectChecks(allChecks, {
    suites: values.suite.flatMap((names) => names.split(',')),
    patterns: positionals,
    affectedFiles: values.affected ? listAffectedFiles(root, allChecks) : undefined,
  }).map((check) => (values.maxWorkers ? { ...check, maxWorkers: Number(values.maxWorkers) } : check));

  const resultsPath = join(getLabFolder(), 'release-results.jsonl');
  const readCheckout = createCheckoutReader(root);
  const readStatuses = (subset: readonly Check[]): CheckStatus[] =>
    listStatuses(subset, readResults(resultsPath), createFingerprinter(readCheckout()));
  const listOpen = (): CheckStatus[] =>
    readStatuses(checks).filter((status) => isOpen(status, values['accept-earlier']));

  log(`results are in ${resultsPath}`);
  if (!values.status) {
    const promises = [...corePromises, ...furtherPromises];
    const promiseFiles = new Set(promises.flatMap(({ tests }) => tests.map(({ test }) => test)));
    const removeLabs = async (): Promise<unknown> =>
      findRealEngineBlocker() === null && removeAbandonedLabs({ dir: getLabFolder() });
    const open = listOpen();
    const signal = abortOnSignals();
    log(`running ${open.length} of ${checks.length} checks`);
    await removeLabs();
    await runChecks(toBatches(open, promiseFiles), { root, resultsPath, readCheckout, signal, log });
    await removeLabs();
    if (signal.aborted) log('stopped. Run the command again to continue.');
    console.log('');
  }

  // After a partial run, the table must still show what the whole release lacks.
  const statuses = readStatuses(values.status ? checks : allChecks);
  printReport(statuses, !values.status, console.log);
  const count = statuses.filter((status) => isOpen(status, false)).length;
  console.log('');
  log(`${count} of ${statuses.length} checks have not passed on product ${statuses[0]?.fingerprint.product}`);
  return listOpen().length === 0;
};

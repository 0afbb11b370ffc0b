// Runs the model of deployments: `npm run deployments -- --steps 300 --engines 20.10 --seed 7`. Each line starts
// with STACK:STEP, and `--only 3:0,4,5` plays just these again. Exits with 1 on a violation.
import { parseArgs } from 'node:util';
import { isEngineVersion } from '../../../lab/engines/packages.ts';
import type { EngineKind } from '../../../lab/machines.ts';
import { printTable } from '../../../lab/print-table.ts';
import { runDeployments } from './run.ts';

const usage =
  'Usage: npm run deployments -- [--steps N] [--engines simulated|20.10|26.1|newest] [--seed N] [--only STACK[:STEP,…]]';

const { values } = parseArgs({
  options: {
    steps: { type: 'string', default: '300' },
    engines: { type: 'string', default: 'simulated' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    only: { type: 'string' },
  },
});

const main = async (): Promise<number> => {
  const version = values.engines;
  const isValid =
    /^[1-9]\d{0,4}$/.test(values.steps) &&
    /^\d{1,6}$/.test(values.seed) &&
    /^\d+(:\d+(,\d+)*)?$/.test(values.only ?? '0') &&
    (version === 'simulated' || isEngineVersion(version));
  if (!isValid) {
    console.error(usage);
    return 2;
  }
  const engines: EngineKind = isEngineVersion(version)
    ? { kind: 'real', version }
    : { kind: 'simulated', version: '20.10', speed: 10 };
  const [stack, ...onlySteps] = values.only?.split(/[:,]/).map(Number) ?? [];
  const print = (line: string): void => console.log(line);
  print(
    `${values.steps} steps on ${engines.kind} engines ${engines.version}; again with --seed ${values.seed}`,
  );
  const startedAtMs = performance.now();
  const { outcomes, violations } = await runDeployments({
    engines,
    seed: Number(values.seed),
    steps: Number(values.steps),
    stepsPerStack: 25,
    killRatio: 0.06,
    only: stack === undefined ? undefined : { stack, steps: onlySteps },
    print,
  });
  printTable(
    ['step: outcome', 'count'],
    [...outcomes].sort().map(([key, count]) => [key, String(count)]),
    print,
  );
  print(`${violations.length} violations in ${Math.round((performance.now() - startedAtMs) / 1_000)} s`);
  return violations.length > 0 ? 1 : 0;
};

process.exitCode = await main();

// A Vitest runner that loads no further test file after a deadline. Cancelling the run would abort the running ones.
import { type RunnerTestFile, TestRunner } from 'vitest';

export default class DeadlineRunner extends TestRunner {
  override importFile(...[path, source]: Parameters<TestRunner['importFile']>): unknown {
    const isLate = source === 'collect' && Date.now() > Number(process.env.SKEP_TEST_DEADLINE) * 1_000;
    return isLate ? undefined : super.importFile(path, source);
  }

  /** Vitest would otherwise list a file that was not loaded as passed. */
  onCollected(files: RunnerTestFile[]): void {
    for (const file of files)
      if (file.tasks.length === 0 && file.result?.state !== 'fail') file.mode = 'skip';
  }
}

// Lets CI repeat an expensive scenario in fewer variations. Every other run, such as `npm test -- --all`, has all of them.

export const hasFewRepetitions: boolean = process.env.SKEP_TEST_REPETITIONS === 'few';

/**
 * @param always the variations that every run has
 * @param extended the variations that CI leaves out
 */
export const repetitions = <Variation>(
  always: readonly Variation[],
  extended: readonly Variation[],
): Variation[] => (hasFewRepetitions ? [...always] : [...always, ...extended]);

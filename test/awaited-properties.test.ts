// `fc.assert` returns a promise. A test that does not await it passes before its property is checked.
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('every test awaits its properties', () => {
  const files = globSync('test/**/*.ts', { exclude: ['test/fixtures/**'] });
  const offenders = files.filter((file) =>
    /(?<!await )fc\.(assert|check)\(/.test(readFileSync(file, 'utf8')),
  );
  expect(files).toContain('test/fuzz/fuzzer.ts');
  expect(offenders).toEqual([]);
});

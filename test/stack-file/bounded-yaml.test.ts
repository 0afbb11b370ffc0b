// Syntax errors must stay cheap, because a file can have one every few bytes.
import { expect, it } from 'vitest';
import { composeDocuments } from '../../stack-file/bounded-yaml.ts';

const stackFrame = /\n\s+at /;

it('reports syntax errors without capturing a stack trace for each', () => {
  const [document] = composeDocuments(`a: 1\nb: "${'\\q'.repeat(100)}"`, {});
  expect(document?.errors[0]).toMatchObject({ message: 'Invalid escape sequence \\q', pos: [9, 10] });
  expect(document?.errors.filter(({ stack = '' }) => stackFrame.test(stack))).toEqual([]);
});

it('leaves the stack traces of other errors intact, also after it exceeded a limit', () => {
  expect(() => composeDocuments('['.repeat(200), {})).toThrow('nested too deeply');
  expect(new Error('later').stack).toMatch(stackFrame);
});

it('stops early in a long text that is full of syntax errors', () => {
  const [document] = composeDocuments(`a: 1\nb:\n${'- @\n'.repeat(100_000)}`, {});
  expect(document?.errors[0]).toMatchObject({ code: 'BAD_SCALAR_START', pos: [10, 11] });
  expect(document?.errors.length).toBeLessThan(10_000);
});

it('reads all of a long valid text, although its prefix is not valid', () => {
  const items = Array.from({ length: 1_000 }, (_, index) => String(index).padStart(70, 'x'));
  const lineStarts: number[] = [];
  const text = `${'['.repeat(90)}\n${items.join(',\n')}${']'.repeat(90)}`;
  const [document] = composeDocuments(text, {}, { onNewLine: (offset) => lineStarts.push(offset) });
  expect(document?.errors).toEqual([]);
  expect(document?.toJS().flat(90)).toEqual(items);
  expect(lineStarts).toHaveLength(1_001);
});

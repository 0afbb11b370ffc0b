// Splits the engine's event stream into lines.
import type { Readable } from 'node:stream';

const maxLineLength = 1024 * 1024;

// Chunks can end anywhere, even inside a character.
export async function* readLines(stream: Readable): AsyncGenerator<string> {
  stream.setEncoding('utf8');
  let rest = '';
  for await (const chunk of stream) {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > maxLineLength) throw new Error('an event without an end');
    yield* lines;
  }
}

// Reads the output of a program in a task when the consumer is slow.
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { readOutput } from '../../agent/streams/read-output.ts';
import { until } from '../support/until.ts';

it('drains the output when the program exits, because the engine would discard it', async () => {
  const program = new PassThrough();
  let runs = true;
  const output = readOutput(program, async () => runs);
  const sent = 4_000_000;
  let taken = 0;
  const write = async (): Promise<void> => {
    for (let at = 0; at < sent; at += 10_000) {
      if (!program.write(Buffer.alloc(10_000)))
        await new Promise((resolve) => program.once('drain', resolve));
      taken = at + 10_000;
    }
    program.end();
  };
  const first = output.next();
  void write();
  let size = (await first).value?.length ?? 0;
  await until(() => program.isPaused(), 'so much is not held while it runs');
  expect(taken).toBeLessThan(2_000_000);
  runs = false;
  await until(() => program.readableEnded, 'the engine has nothing left');
  for await (const chunk of output) size += chunk.length;
  expect(size).toBe(sent);
});

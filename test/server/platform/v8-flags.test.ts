// V8 only prints a message for a flag that it does not know at run time, but Node refuses it on the command line.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { heapGrowthFlag, startupFlags } from '../../../server/platform/v8-flags.ts';

it('knows the V8 flags of the server in this version of Node', () => {
  const args = [...startupFlags, heapGrowthFlag, '-e', '0'];
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});

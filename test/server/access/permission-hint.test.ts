// The hint for a missing permission. owner.slow.test.ts runs its commands.
import { expect, it } from 'vitest';
import { formatPermissionHint, type HintRecipient } from '../../../server/access/permission-hint.ts';

const key: HintRecipient = { kind: 'key', name: 'ci', role: 'operator', permissions: [], clusters: null };

it.each<[Partial<HintRecipient>, string[], RegExp]>([
  [{}, ['secret:write'], /^an admin .*: skep key create ci --role operator --permission secret:write$/],
  [{}, ['secret:write', 'task:exec'], /^an owner .* --permission secret:write --permission task:exec$/],
  [
    { permissions: ['task:exec', 'log:read'] },
    ['secret:write'],
    /^an owner .*operator --permission task:exec --permission secret:write$/,
  ],
  [{ name: '-a $(b)' }, ['task:exec'], / --permission task:exec -- '-a \$\(b\)'$/],
  [{ stacks: ['shop'] }, ['node:promote'], /^use a key that is not limited to stacks$/],
  [{ clusters: [] }, ['task:exec'], /not limited to clusters$/],
  [{ clusters: ['a'] }, ['log:read'], /not limited to clusters$/],
  [
    { kind: 'oidc', permissions: ['secret:write'] },
    ['task:exec'],
    /SKEP_OIDC_GROUPS.*permissions: \[secret:write, task:exec\]$/,
  ],
])('advises %j how to get %j', (recipient, missing, expected) => {
  expect(formatPermissionHint({ ...key, ...recipient }, missing, null)).toMatch(expected);
});

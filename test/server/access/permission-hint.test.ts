// The hint for a missing permission. owner.slow.test.ts runs its commands.
import { expect, it } from 'vitest';
import type { Grant } from '../../../server/access/grants.ts';
import { formatPermissionHint, type HintRecipient } from '../../../server/access/permission-hint.ts';

const operator: Grant = { role: 'operator', permissions: [], clusters: null, stacks: null };
const zebra = { cluster: 'a', stack: 'zebra' };

it.each<[Partial<HintRecipient>, Partial<Grant>[], string[], RegExp]>([
  [{}, [{}], ['secret:write'], /^an admin .*: skep key update ci --grant operator:permission=secret:write$/],
  [{}, [{}], ['secret:write', 'task:exec'], /^an owner .*:permission=secret:write,permission=task:exec$/],
  [
    {},
    [{ permissions: ['task:exec', 'log:read'] }],
    ['secret:write'],
    /^an owner .*operator:permission=task:exec,permission=secret:write$/,
  ],
  [{ name: '-a $(b)' }, [{}], ['task:exec'], /update ' -a \$\(b\)' --grant \S+permission=task:exec$/],
  [
    {},
    [{ stacks: ['zebra'] }],
    ['node:promote'],
    /^ask an operator of the cluster, or use a key or an account that is not limited to stacks$/,
  ],
  [{}, [{ stacks: ['zeb*'] }], ['task:exec'], / --grant 'operator:stack=zeb\*,permission=task:exec'$/],
  [
    {},
    [{ role: 'viewer' }, { stacks: ['shop'] }],
    ['log:read'],
    / --grant viewer --grant operator:stack=shop --grant viewer:stack=zebra,permission=log:read$/,
  ],
  [{}, [{ role: 'viewer' }, { stacks: ['shop'] }], ['service:write'], / --grant operator:stack=zebra$/],
  [{}, [{ clusters: [] }], ['task:exec'], /not limited to clusters$/],
  [{}, [{ clusters: ['b'] }], ['log:read'], /not limited to clusters$/],
  [{ kind: 'account' }, [{}], ['task:exec'], /: skep account update ci --permission task:exec$/],
  [
    { kind: 'oidc' },
    [{ permissions: ['secret:write'] }],
    ['task:exec'],
    /SKEP_OIDC_GROUPS.*permissions: \[secret:write, task:exec\]$/,
  ],
])('advises %j with %j how to get %j', (recipient, grants, missing, expected) => {
  const holder: HintRecipient = {
    kind: 'key',
    name: 'ci',
    grants: grants.map((grant) => ({ ...operator, ...grant })),
    ...recipient,
  };
  expect(formatPermissionHint(holder, missing, zebra, null)).toMatch(expected);
});

// The defaults for providers of git hosting. Nothing here opens a connection.
import { expect, it } from 'vitest';
import * as z from 'zod';
import { applyUpdate } from '../../../../../server/features/deploy/git/repository/apply-update.ts';
import { updateFields } from '../../../../../server/features/deploy/git/repository/input.ts';
import { getDefaultUsername } from '../../../../../server/features/deploy/git/repository/providers.ts';
import { generateDeployKey } from '../../../../../server/features/deploy/git/repository/ssh-keys.ts';
import {
  initialStatus,
  type StoredRepository,
} from '../../../../../server/features/deploy/git/repository/store.ts';
import { detectOverdueFetches } from '../../../../../server/features/monitoring/problems/detect-repositories.ts';

it('sends an unknown kind of token as x-token-auth only to Bitbucket Cloud', () => {
  const hosts = ['bitbucket.org', 'bitbucket.example.org', 'github.com'];
  expect(hosts.map((host) => getDefaultUsername(host, 'token'))).toEqual(['x-token-auth', 'git', 'git']);
});

it('keeps an Ed25519 key for Azure DevOps until it is rotated, and then creates an RSA key', async () => {
  const deployKey = await generateDeployKey('ED25519', 'skep-infra');
  const since = new Date();
  const stored: StoredRepository = {
    ...{ id: '1', clusterId: '1', name: 'infra', url: 'git@ssh.dev.azure.com:v3/team/project/infra' },
    ...{ branch: null, username: null, caCertificate: null, intervalSeconds: 60, createdAt: since },
    createdById: null,
    hostKeys: [deployKey.publicKey],
    secrets: { password: null, deployKey, webhookSecret: 'secret', variables: {} },
    status: { ...initialStatus, failure: { kind: 'ACCESS_DENIED', message: 'refused', since } },
  };
  const getKey = async (input: object) =>
    (await applyUpdate(stored, z.object(updateFields).parse(input))).secrets?.deployKey?.publicKey;
  expect(await getKey({ branch: 'next' })).toBe(deployKey.publicKey);
  expect(await getKey({ rotateDeployKey: true })).toMatch(/^ssh-rsa /);
  expect(detectOverdueFetches([stored], [], 0)).toMatchObject([
    { next: { command: 'skep repo update infra --deploy-key-type rsa' } },
  ]);
});

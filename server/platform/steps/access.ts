// The commands for accounts and API keys.
import { stepView } from '../next-step.ts';
import { defineCommands } from './command.ts';

const { read, change } = defineCommands({});

export const accessCommands = {
  listAccounts: () => read(['skep account ls'], { permission: 'key:admin' }),
  inviteAccount: (name: string) => change('inviteAccount', ['skep account invite', name]),
  setPassword: (name: string) =>
    change('setPassword', ['skep account passwd', name], { additionalPermissions: ['key:admin'] }),
  disableAccount: (name: string) => change('updateAccount', ['skep account update', name, { disable: true }]),
  revokeUserAccess: (user: string, flags: { disable: boolean }) =>
    change('revokeAccess', ['skep account update', user, { ...flags, 'revoke-access': true }]),
  listKeys: () => read(['skep key ls'], { permission: 'key:admin' }),
  revokeKey: (id: string) => change('revokeApiKey', ['skep key revoke', id], { view: stepView('API_KEYS') }),
  revokeKeyAccess: (id: string) => change('revokeAccess', ['skep key revoke', id, { 'revoke-access': true }]),
};

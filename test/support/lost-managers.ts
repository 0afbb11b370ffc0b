// A workload whose state must outlive the managers, and the commands in the advice for their loss.
import { expect } from 'vitest';
import type { ManualShell } from './manual-shell.ts';
import { createPerform } from './perform.ts';
import type { System } from './system.ts';

export const envValue = 'value-of-the-variable';
export const configContent = 'content of the config';
export const secretValue = 'value-of-the-secret';

const stackFile = `services:
  web:
    image: bb:1
    command: [sh, -c, 'echo hello from web; trap "exit 0" TERM; sleep 86400 & wait']
    environment: { PASSWORD: ${envValue} }
    configs: [settings]
    secrets: [token]
    deploy:
      replicas: 2
      endpoint_mode: dnsrr
      placement: { constraints: [node.role==worker] }
      update_config: { monitor: 1s }
networks:
  default: { ipam: { config: [{ subnet: 10.201.0.0/24 }] } }
configs:
  settings: { file: ./settings.txt }
secrets:
  token: { file: ./token.txt }
`;

/** Returns the output of a command that must succeed. */
export const pasteOrFail = async (shell: ManualShell, command: string): Promise<string> => {
  const { code, output } = await shell.paste(command);
  expect(code, `${command}\n${output}`).toBe(0);
  return output;
};

/** Deploys the stack `shop`, which has a variable, a config and a secret. */
export const deployShop = async (shell: ManualShell): Promise<void> => {
  shell.save('shop.yml', stackFile);
  shell.save('settings.txt', configContent);
  shell.save('token.txt', secretValue);
  await pasteOrFail(shell, 'skep stack deploy --resolve-image never -c shop.yml shop');
};

/** Returns a shell statement that switches to a new operator key. */
export const useOperatorKey = async ({ server }: System, permissions: string[]): Promise<string> => {
  const input = {
    name: ['operator', ...permissions].join('-').replaceAll(':', '-'),
    role: 'OPERATOR',
    permissions,
  };
  const { payload } = await createPerform(server.url, server.adminKey)('createApiKey', input);
  return `export SKEP_KEY=${payload.key};`;
};

/** Runs `skep cluster advice`. `findCommand` returns the first printed command that contains a text. */
export const readAdvice = async (shell: ManualShell, command = 'skep cluster advice') => {
  const { code, output } = await shell.paste(command);
  expect(code, output).toBe(7);
  const commands = [...output.matchAll(/^ {7}(\S.*)$/gm)].map(([, line = '']) => line);
  const findCommand = (text: string): string => {
    const found = commands.find((line) => line.includes(text));
    if (found === undefined) throw new Error(`no command with ${text} in:\n${output}`);
    return found;
  };
  return { output, findCommand };
};

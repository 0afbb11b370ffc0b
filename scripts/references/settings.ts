// Renders the settings of the server and the agent.
import { fileURLToPath } from 'node:url';
import { formatPage, formatTable, type Pages } from './markdown.ts';
import { readSettings } from './read-settings.ts';

const formatSettings = (path: string): string =>
  formatTable(
    ['variable', 'default', 'meaning'],
    readSettings(fileURLToPath(new URL(`../../${path}`, import.meta.url)))
      .filter(({ meaning }) => !meaning.startsWith('For tests:'))
      .map(({ name, value, meaning }) => [
        `\`${name}\``,
        value && `\`${value}\``,
        meaning.replace(/\.$/, ''),
      ]),
  );

export const renderSettings = (): Pages => ({
  'settings.md': formatPage('Settings', [
    '## Server settings',
    'Set them as environment variables. If a value is invalid, the server names the variable and exits with code 2.',
    formatSettings('server/config/config.ts'),
    '## Agent settings',
    'Each is also a flag, which takes precedence: `--docker-socket` for `SKEP_AGENT_DOCKER_SOCKET`.',
    formatSettings('agent/config.ts'),
  ]),
});

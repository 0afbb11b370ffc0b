// Renders the permissions with the roles that include them.
import { roles, stackPermissions } from '../../server/access/permissions.ts';
import { permissions } from '../../shared/permissions.ts';
import { escapeText, formatPage, formatTable, type Pages } from './markdown.ts';

const findLowestRole = (name: string): string =>
  Object.entries(roles).find(([, included]) => included.some((other) => other === name))?.[0] ?? '';

export const renderPermissions = (): Pages => ({
  'permissions.md': formatPage('Roles and permissions', [
    `The roles are ${Object.keys(roles).join(', ')}, and each includes the permissions of those before it. A [grant](../server/users.md) can add single permissions to a role. A grant that is limited to stacks has only the permissions that are marked for stacks.`,
    formatTable(
      ['permission', 'lowest role', 'for stacks', 'meaning'],
      Object.entries(permissions).map(([name, meaning]) => [
        `\`${name}\``,
        findLowestRole(name),
        stackPermissions.some((other) => other === name) ? 'yes' : '',
        escapeText(meaning.replace(' Only in the role owner.', '')),
      ]),
    ),
    'Some mutations do more than their own permission suggests. For example, `leaveSwarm` demotes a manager without `node:demote`. The [API reference](api.md) lists these effects for each mutation.',
  ]),
});

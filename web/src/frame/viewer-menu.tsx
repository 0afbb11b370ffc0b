// A menu that shows the signed-in user and offers to sign out.

import { describeGrant, formatRole } from '../session/role.ts';
import { signOutEverywhere } from '../session/session.ts';
import { useViewer } from '../session/viewer.tsx';
import { Menu } from '../ui/menu.tsx';

export const ViewerMenu = ({
  isCompact = false,
  onSignOut,
}: {
  isCompact?: boolean;
  onSignOut: () => void;
}) => {
  const { kind, name, role, isOwner, hasPassword, grants } = useViewer();
  const items = [
    {
      title: 'Sign out',
      text: isOwner ? formatRole({ role, isOwner }) : grants.map(describeGrant).join(', '),
      onChoose: onSignOut,
    },
    ...(kind === 'PERSON' && !hasPassword
      ? [{ title: 'Sign out at the provider too', onChoose: () => void signOutEverywhere() }]
      : []),
  ];
  return (
    <Menu label={`Signed in as ${name}`} icon={isCompact ? 'user' : 'down'} items={items}>
      {isCompact ? undefined : <span>{name}</span>}
    </Menu>
  );
};

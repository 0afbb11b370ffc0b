// A menu that shows the signed-in user and offers to sign out.
import { signOutEverywhere } from '../session/session.ts';
import { useViewer } from '../session/viewer.tsx';
import { formatEnum } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';

export const ViewerMenu = ({
  isCompact = false,
  onSignOut,
}: {
  isCompact?: boolean;
  onSignOut: () => void;
}) => {
  const { kind, name, role } = useViewer();
  const items = [
    {
      title: 'Sign out',
      text: formatEnum(role),
      onChoose: onSignOut,
    },
    ...(kind === 'PERSON'
      ? [{ title: 'Sign out at the provider too', onChoose: () => void signOutEverywhere() }]
      : []),
  ];
  return (
    <Menu label={`Signed in as ${name}`} items={items}>
      {isCompact ? undefined : <span>{name}</span>}
    </Menu>
  );
};

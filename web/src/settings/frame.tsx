// The layout and tabs of the settings pages. Settings apply to all clusters.
import type { ReactNode } from 'react';
import { Page } from '../ui/page.tsx';
import { PageTabs } from '../ui/tabs.tsx';
import { LastBackup } from './last-backup.tsx';

const pages = [
  { title: 'People', href: '/settings' },
  { title: 'API keys', href: '/settings/keys' },
  { title: 'Notifications', href: '/settings/notifications' },
  { title: 'Webhooks', href: '/settings/webhooks' },
  { title: 'Registries', href: '/settings/registries' },
  { title: 'Repositories', href: '/settings/repositories' },
];

export const SettingsLayout = ({ children }: { children: ReactNode }) => (
  <Page
    title="Settings"
    text={
      <>
        The same for all clusters. <LastBackup />
      </>
    }
  >
    <PageTabs label="Settings" pages={pages} />
    {children}
  </Page>
);

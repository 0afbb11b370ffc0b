// The Settings page of a viewer who has only stacks. The other settings apply to whole clusters.
import { ViewerProfile } from '../settings/viewer-profile.tsx';
import { Page } from '../ui/page.tsx';

export default () => (
  <Page title="Settings">
    <ViewerProfile />
  </Page>
);

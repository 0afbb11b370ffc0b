// Marks services that are shown from the last known state.
import { Banner } from '../ui/notice.tsx';

export const StaleBanner = ({ services }: { services: readonly { stale: boolean }[] | undefined }) =>
  services?.some(({ stale }) => stale) ? (
    <Banner is="warn" title="No manager answers">
      You see the last known state. Logs on hosts that are still connected can be read.
    </Banner>
  ) : null;

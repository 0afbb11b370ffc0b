// Loads a component on demand, and recovers if its code cannot be loaded: the server is down, or an upgrade has
// replaced its files.
import { type ComponentType, lazy, useEffect, useState } from 'react';
import { isServerReady } from '../live/websocket-blocked.ts';
import { Button } from '../ui/button.tsx';
import { EmptyState } from '../ui/notice.tsx';

const probeIntervalMs = 1_000;
/** A second failure within this time means that reloading does not help, for example behind a broken proxy. */
const minReloadIntervalMs = 15_000;

/** The time is stored with the history entry, which survives a reload and, unlike storage, a sign-out. */
const hasJustReloaded = (): boolean => Date.now() - (history.state?.reloadedAt ?? 0) < minReloadIntervalMs;

/** Browsers remember a failed import, so only a reload can repeat it. */
const LoadFailure = () => {
  const [isWaiting] = useState(() => !hasJustReloaded());
  useEffect(() => {
    if (!isWaiting) return;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const reloadWhenReady = async (): Promise<void> => {
      const isReady = await isServerReady();
      if (!isCurrent) return;
      if (isReady) {
        history.replaceState({ reloadedAt: Date.now() }, '');
        location.reload();
      } else timer = setTimeout(reloadWhenReady, probeIntervalMs);
    };
    void reloadWhenReady();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [isWaiting]);
  return (
    <EmptyState title="This page could not be loaded">
      {isWaiting ? (
        <p>It loads by itself as soon as the server answers.</p>
      ) : (
        <p>
          <Button onClick={() => location.reload()}>Reload</Button>
        </p>
      )}
    </EmptyState>
  );
};

export const lazyComponent = <Props extends object>(
  load: () => Promise<{ default: ComponentType<Props> }>,
): ComponentType<Props> =>
  lazy(() => load().catch((): { default: ComponentType<Props> } => ({ default: LoadFailure })));

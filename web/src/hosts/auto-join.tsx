// Shows the join that an install command makes for a host, while it is not finished or after it has failed.
import { useState } from 'react';
import { Link } from 'wouter';
import { Banner } from '../ui/notice.tsx';
import { getAutoJoinState, type HostSummary } from './state.ts';

const pollSeconds = 3;

/**
 * An automatic join changes without an event, so the hosts are polled until it has ended.
 * @returns the options for their query, and a function that takes its result during rendering.
 */
export const useAutoJoinPolling = (): [{ pollSeconds?: number }, (hosts: readonly HostSummary[]) => void] => {
  const [isPolling, setPolling] = useState(false);
  const observe = (hosts: readonly HostSummary[]): void => {
    const isJoining = hosts.some(
      ({ autoJoin, status }) =>
        status === 'CONNECTED' && (autoJoin?.state === 'WAITING' || autoJoin?.state === 'HELD'),
    );
    if (isJoining !== isPolling) setPolling(isJoining);
  };
  return [isPolling ? { pollSeconds } : {}, observe];
};

/** Says why the join has its state, and what happens next. */
export const AutoJoinCause = ({ host: { autoJoin } }: { host: HostSummary }) => {
  if (!autoJoin?.cause) return null;
  return (
    <>
      Cause: {autoJoin.cause}. {autoJoin.state === 'WAITING' && 'Skep keeps trying.'}
      {autoJoin.state === 'FAILED' && 'Skep does not try again, but you can join the host yourself.'}
      {autoJoin.state === 'HELD' && (
        <>
          The problem under <Link href="/">Overview</Link> says what to do.
        </>
      )}
    </>
  );
};

export const AutoJoinBanner = ({ host }: { host: HostSummary }) => {
  const state = getAutoJoinState(host);
  return (
    state && (
      <Banner is={state[0]} title={state[1]}>
        {host.autoJoin?.cause ? (
          <AutoJoinCause host={host} />
        ) : (
          'Its install command joins it to the cluster.'
        )}
      </Banner>
    )
  );
};

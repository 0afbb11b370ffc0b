// Runs preflight checks of ports, clocks and versions on new hosts as soon as they appear.

import { useEffect, useRef, useState } from 'react';
import { CheckHostsDocument, type CheckHostsMutation } from '../../generated/documents.ts';
import { useRequest } from '../live/live.tsx';
import { type ApiError, RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { formatList, plural } from '../ui/format.ts';
import { ErrorList } from '../ui/notice.tsx';
import { ServerText } from '../ui/server-text.tsx';
import { Mark, State } from '../ui/state.tsx';
import type { HostSummary } from './state.ts';

/** The check is delayed because hosts usually appear several at a time. */
const debounceMs = 1_500;

type Readiness = NonNullable<CheckHostsMutation['preflight']['readiness']>;

type ReadinessFinding = Readiness['findings'][number] & {
  /** The names of other hosts with the same finding. */ otherHosts: string[];
};

/** Merges findings that are the same for several hosts. */
const groupFindings = (
  findings: Readiness['findings'],
  hosts: readonly HostSummary[],
): ReadinessFinding[] => {
  const groups = new Map<string, ReadinessFinding>();
  for (const finding of findings) {
    const name = hosts.find(({ id }) => id === finding.hostId)?.name;
    const text = finding.groupKey ?? finding.message;
    const existing = groups.get(`${finding.code} ${text}`);
    if (existing && name !== undefined) existing.otherHosts.push(name);
    else groups.set(`${finding.code} ${text}`, { ...finding, otherHosts: [] });
  }
  return [...groups.values()];
};

const FindingLine = ({
  finding: { severity, message, remedy, otherHosts },
}: {
  finding: ReadinessFinding;
}) => (
  <div className="check">
    <Mark is={severity === 'BLOCKS' ? 'bad' : 'warn'} label={severity === 'BLOCKS' ? 'Problem' : 'Warning'} />
    <span>
      {message}
      {otherHosts.length > 0 && `. The same on ${formatList(otherHosts)}`}.
    </span>
    {remedy && (
      <small>
        <ServerText label="Hint" text={`${remedy}.`} />
      </small>
    )}
  </div>
);

export const HostChecks = ({ hosts, cluster }: { hosts: readonly HostSummary[]; cluster: string | null }) => {
  const request = useRequest();
  const isAllowed = usePermission()('host:preflight') === null;
  const [readiness, setReadiness] = useState<Readiness | null>(null);
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  const ids = hosts.map(({ id }) => id).join(' ');
  /** The host ids of the last check. Hosts that have joined since then are no longer in `hosts`. */
  const checkedIds = useRef('');
  // Without a cluster, a single host has no peer to be checked against.
  const shouldCheck = isAllowed && (cluster !== null || hosts.length > 1);
  useEffect(() => {
    if (!shouldCheck || ids.split(' ').every((id) => checkedIds.current.includes(id))) return;
    const runPreflight = async (): Promise<void> => {
      setReadiness(null);
      setErrors([]);
      checkedIds.current = ids;
      const isStale = (): boolean => checkedIds.current !== ids;
      try {
        const input = { cluster, hosts: ids.split(' ').map((host) => ({ host })), reason: 'new hosts' };
        const { preflight } = await request(CheckHostsDocument, { input });
        if (isStale()) return;
        setReadiness(preflight.readiness);
        setErrors(preflight.operation.failure ? [preflight.operation.failure] : []);
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        if (!isStale()) setErrors(error.errors);
      }
    };
    const timer = setTimeout(runPreflight, debounceMs);
    return () => clearTimeout(timer);
  }, [request, cluster, ids, shouldCheck]);
  if (!shouldCheck) return null;
  if (errors.length > 0) return <ErrorList errors={errors} />;
  if (!readiness)
    return (
      <p>
        <State is="busy">Checking ports, clocks and versions</State>
      </p>
    );
  const findings = groupFindings(readiness.findings, hosts);
  const blocking = findings.filter(({ severity }) => severity === 'BLOCKS');
  const warnings = findings.filter(({ severity }) => severity !== 'BLOCKS');
  return (
    <div className="checks">
      {readiness.ready && (
        <div className="check">
          <Mark is="done" />
          <span>The ports that a swarm needs are open</span>
        </div>
      )}
      {blocking.map((finding) => (
        <FindingLine key={finding.message} finding={finding} />
      ))}
      {warnings.length > 0 && (
        // This starts expanded if ports could not be tested, because that may explain why a host fails to
        // join.
        <details className="past" open={blocking.length === 0 && !readiness.ready}>
          <summary>
            {plural(warnings.length, 'warning')}
            {readiness.ready && ', but the hosts can join'}
          </summary>
          {warnings.map((finding) => (
            <FindingLine key={finding.message} finding={finding} />
          ))}
        </details>
      )}
    </div>
  );
};

// Whether new hosts can join: ports, clocks and versions, checked as soon as they are here.
import { useEffect, useRef, useState } from 'react';
import { CheckHostsDocument, type CheckHostsMutation } from '../../generated/documents.ts';
import { capital } from '../activity/verbs.ts';
import { useAsk } from '../live/live.tsx';
import { type ApiError, RequestError } from '../live/transport.ts';
import { usePermission } from '../session/viewer.tsx';
import { Errors } from '../ui/notice.tsx';
import { Mark, State } from '../ui/state.tsx';
import { list, plural } from '../ui/words.ts';
import type { HostSeen } from './state.ts';

/** Hosts mostly come several at once. */
const gatherMs = 1_500;

type Readiness = NonNullable<CheckHostsMutation['preflight']['readiness']>;

type Finding = Readiness['findings'][number] & { /** Hosts of which the same is true. */ also: string[] };

/** What is true of several hosts is said once. */
const groupFindings = (all: Readiness['findings'], hosts: readonly HostSeen[]): Finding[] => {
  const groups = new Map<string, Finding>();
  for (const finding of all) {
    const name = hosts.find(({ id }) => id === finding.hostId)?.name;
    const text = finding.groupKey ?? finding.message;
    const same = groups.get(`${finding.code} ${text}`);
    if (same && name !== undefined) same.also.push(name);
    else groups.set(`${finding.code} ${text}`, { ...finding, also: [] });
  }
  return [...groups.values()];
};

const FindingLine = ({ finding: { severity, message, remedy, also } }: { finding: Finding }) => (
  <div className="check">
    <Mark is={severity === 'BLOCKS' ? 'bad' : 'warn'} label={severity === 'BLOCKS' ? 'Problem' : 'Warning'} />
    <span>
      {capital(message)}
      {also.length > 0 && `. The same on ${list(also)}`}.
    </span>
    {remedy && <small>{capital(remedy)}.</small>}
  </div>
);

export const HostChecks = ({ hosts, cluster }: { hosts: readonly HostSeen[]; cluster: string | null }) => {
  const ask = useAsk();
  const isAllowed = usePermission()('host:preflight') === null;
  const [readiness, setReadiness] = useState<Readiness | null>(null);
  const [errors, setErrors] = useState<readonly ApiError[]>([]);
  const ids = hosts.map(({ id }) => id).join(' ');
  /** Hosts of the last check. Those that have joined since are missing in `hosts`. */
  const checked = useRef('');
  // A single host has nothing to be checked against.
  const isUseful = isAllowed && (cluster !== null || hosts.length > 1);
  useEffect(() => {
    if (!isUseful || ids.split(' ').every((id) => checked.current.includes(id))) return;
    const check = async (): Promise<void> => {
      setReadiness(null);
      setErrors([]);
      checked.current = ids;
      const isOld = (): boolean => checked.current !== ids;
      try {
        const input = { cluster, hosts: ids.split(' ').map((host) => ({ host })), reason: 'new hosts' };
        const { preflight } = await ask(CheckHostsDocument, { input });
        if (isOld()) return;
        setReadiness(preflight.readiness);
        setErrors(preflight.operation.failure ? [preflight.operation.failure] : []);
      } catch (error) {
        if (!(error instanceof RequestError)) throw error;
        if (!isOld()) setErrors(error.errors);
      }
    };
    const timer = setTimeout(check, gatherMs);
    return () => clearTimeout(timer);
  }, [ask, cluster, ids, isUseful]);
  if (!isUseful) return null;
  if (errors.length > 0) return <Errors errors={errors} />;
  if (!readiness)
    return (
      <p>
        <State is="busy">Checking ports, clocks and versions</State>
      </p>
    );
  const found = groupFindings(readiness.findings, hosts);
  const blocking = found.filter(({ severity }) => severity === 'BLOCKS');
  const others = found.filter(({ severity }) => severity !== 'BLOCKS');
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
      {others.length > 0 && (
        // Ports that could not be tested: that may be why a host does not join.
        <details className="past" open={blocking.length === 0 && !readiness.ready}>
          <summary>
            {plural(others.length, 'warning')}
            {readiness.ready && ', but the hosts can join'}
          </summary>
          {others.map((finding) => (
            <FindingLine key={finding.message} finding={finding} />
          ))}
        </details>
      )}
    </div>
  );
};

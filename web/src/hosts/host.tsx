// The page of a host: its agent, its engine and its swarm membership.
import { Link } from 'wouter';
import { HostHistoryDocument, HostPageDocument } from '../../generated/documents.ts';
import { CompletedRow } from '../activity/rows.tsx';
import { useSituation } from '../frame/situation.tsx';
import { useLiveQuery } from '../live/live.tsx';
import { ProblemsSection } from '../overview/problems.tsx';
import { Button } from '../ui/button.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatBytes, formatEnum, plural } from '../ui/format.ts';
import { Menu } from '../ui/menu.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Page, Section } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { TimeSpan, Timestamp } from '../ui/time.tsx';
import { useHostMenu } from './host-menu.tsx';
import { JoinDialog } from './join-dialog.tsx';
import { describeHostCluster, getHostState, isAvailableToJoin } from './state.ts';

const path = [{ title: 'Hosts', href: '/hosts' }];

const HostHistory = ({ id }: { id: string }) => {
  const { data } = useLiveQuery(HostHistoryDocument, { id }, { topics: ['audit'] });
  const records = data?.auditLog.edges ?? [];
  if (records.length === 0) return null;
  return (
    <Section title="History" end={<Link href={`/activity?target=${id}`}>All</Link>}>
      <ul className="lately">
        {records.map(({ node }) => (
          <CompletedRow key={node.seq} record={node} />
        ))}
      </ul>
    </Section>
  );
};

export default ({ id }: { id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    HostPageDocument,
    { id },
    { topics: ['host', 'node'] },
  );
  const { problems } = useSituation();
  const openDialog = useDialog();
  const host = data?.host;
  const menu = useHostMenu(host ? [host] : []);
  if (loading) return <Loading what="the host" />;
  if (!host)
    return (
      <Page title="Host not found" breadcrumbs={path} text="It was removed, or you cannot see it.">
        <ErrorList errors={errors} onRetry={reload} />
        <Link className="b" href={`/activity?target=${id}`}>
          Show its history
        </Link>
      </Page>
    );
  const [stateName, stateText] = getHostState(host);
  const { engine, node, kernel, auditWitness, quarantine } = host;
  const hostProblems = problems.filter(({ subject }) => subject.id === host.id);
  return (
    <Page
      title={host.name}
      breadcrumbs={path}
      text={
        <>
          <State is={stateName}>{stateText}</State>
          {host.status === 'DISCONNECTED' && host.lastSeenAt && (
            <>
              {' '}
              for <TimeSpan at={host.lastSeenAt} />
            </>
          )}
          .{' '}
          {node ? (
            <>
              {node.observedRole === 'MANAGER' ? 'Manager' : 'Worker'}{' '}
              <Link href={`/nodes/${node.id}`}>{node.hostname}</Link> in {node.cluster.name}.
            </>
          ) : (
            `Cluster: ${describeHostCluster(host).toLowerCase()}.`
          )}
        </>
      }
      actions={
        <>
          {isAvailableToJoin(host) && (
            <Button
              variant="main"
              onClick={() => openDialog((close) => <JoinDialog hosts={[host]} onClose={close} />)}
            >
              Join swarm
            </Button>
          )}
          <Menu label={`Actions for ${host.name}`} items={menu} />
        </>
      }
    >
      <ProblemsSection problems={hostProblems} />
      {quarantine && hostProblems.length === 0 && (
        <div className="warning bad" role="alert">
          <b>{quarantine.message}</b>
          <p>Skep ignores its agent until you release it.</p>
        </div>
      )}
      <div className="split">
        <div>
          <Section title="Machine">
            <DescriptionList
              facts={{
                Addresses:
                  host.addresses.map(({ address, interface: name }) => `${address} (${name})`).join(', ') ||
                  null,
                System: engine?.operatingSystem,
                Kernel: engine && `${engine.kernelVersion}, ${engine.architecture}`,
                Lacks: kernel?.lacks.length ? <span className="warn">{kernel.lacks.join(', ')}</span> : null,
                Size: engine && `${engine.cpus} cores, ${formatBytes(engine.memoryBytes)}`,
                Engine: engine
                  ? `${engine.version}, API ${engine.apiVersion}`
                  : (host.engineFailure ?? 'not known'),
                Storage: engine?.storageDriver,
                Labels: engine?.labels.join(', ') || null,
                Swarm: host.swarm && formatEnum(host.swarm.localState),
                'Swarm error': host.swarm?.error || null,
                'Engine id': engine && <code>{engine.id}</code>,
              }}
            />
          </Section>
          <HostHistory id={id} />
        </div>
        <aside>
          <Section title="Agent">
            <DescriptionList
              facts={{
                Version: host.agentVersion,
                Added: <Timestamp at={host.enrolledAt} />,
                'Last heard':
                  host.status === 'CONNECTED' ? 'now' : host.lastSeenAt && <Timestamp at={host.lastSeenAt} />,
                History: auditWitness?.contradiction ? (
                  <span className="bad">differs from the copy that it keeps</span>
                ) : (
                  auditWitness?.newest && `keeps a copy up to record ${auditWitness.newest.seq}`
                ),
                Id: <code>{host.id}</code>,
              }}
            />
          </Section>
          <details className="past">
            <summary>{plural(host.allow.length, 'command')} that it allows</summary>
            <div className="tags">
              {host.allow.map((command) => (
                <span key={command} className="tag">
                  {command}
                </span>
              ))}
            </div>
          </details>
        </aside>
      </div>
    </Page>
  );
};

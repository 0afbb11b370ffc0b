// The guide for adding hosts: the user pastes an install command, then the hosts appear, are checked and join
// a swarm.
import '../style/guide.css';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { HostListDocument } from '../../generated/documents.ts';
import { useCluster } from '../frame/cluster.ts';
import { useLiveList } from '../live/live.tsx';
import { Button } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { formatBytes, formatList, plural } from '../ui/format.ts';
import { Page } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { Timestamp } from '../ui/time.tsx';
import { CreateSwarmDialog } from './create-swarm-dialog.tsx';
import { HostChecks } from './host-checks.tsx';
import { type InstallCommand, InstallCommandForm } from './install-command-form.tsx';
import { JoinDialog } from './join-dialog.tsx';
import { RejectedAgents } from './rejected.tsx';
import { type HostSummary, isAvailableToJoin } from './state.ts';

/** A host stays in the guide for this long after its enrolment, even if the page is reloaded. */
const recentMs = 3_600_000;

const Step = ({
  number,
  title,
  isLater = false,
  children,
}: {
  number: number;
  title: string;
  isLater?: boolean;
  children?: ReactNode;
}) => (
  <li data-n={number} className={isLater ? 'later' : undefined}>
    <h2>{title}</h2>
    {children}
  </li>
);

const HostStatus = ({ host: { name, engine, node } }: { host: HostSummary }) => (
  <p>
    {node ? (
      <State is="ok">
        <Link href={`/nodes/${node.id}`}>{name}</Link> is in {node.cluster.name}
      </State>
    ) : (
      <State is="ok">
        {name}
        {engine &&
          `: ${plural(engine.cpus, 'core')}, ${formatBytes(engine.memoryBytes)}, ${engine.operatingSystem}, Docker ${engine.version}`}
      </State>
    )}
  </p>
);

const JoinButton = ({ hosts: freeHosts }: { hosts: readonly HostSummary[] }) => {
  const cluster = useCluster();
  const openDialog = useDialog();
  const [first, ...others] = freeHosts;
  if (!first) return null;
  if (cluster)
    return (
      <Button
        variant="main"
        onClick={() => openDialog((close) => <JoinDialog hosts={freeHosts} onClose={close} />)}
      >
        Join {cluster.name}
      </Button>
    );
  return (
    <Button
      variant="main"
      onClick={() => openDialog((close) => <CreateSwarmDialog hosts={[first, ...others]} onClose={close} />)}
    >
      Create a swarm
    </Button>
  );
};

const WaitingNotice = ({ command, count }: { command: InstallCommand; count: number }) => (
  <>
    <p>
      <State is="busy">
        {count === command.hosts ? 'Waiting. This page updates by itself.' : `Waiting for ${count} more.`}
      </State>
    </p>
    <p className="quiet">
      Nothing after a minute? Read what the line printed. A machine that Skep knows already is under{' '}
      <Link href="/hosts">Hosts</Link>.
    </p>
    <RejectedAgents since={command.createdAt} />
  </>
);

export default () => {
  const [command, setCommand] = useState<InstallCommand | null>(null);
  const [recentSince] = useState(() => new Date(Date.now() - recentMs).toISOString());
  const { items } = useLiveList(HostListDocument, {}, ({ hosts }) => hosts, { topics: ['host', 'node'] });
  const cluster = useCluster();
  const isNew = ({ enrolledAt }: HostSummary): boolean => command !== null && enrolledAt >= command.createdAt;
  const addedHosts = (items ?? []).filter(
    (host) => isNew(host) || (host.enrolledAt >= recentSince && isAvailableToJoin(host)),
  );
  const freeHosts = addedHosts.filter((host) => isAvailableToJoin(host) && host.engine !== null);
  const missingCount = command === null ? 0 : command.hosts - addedHosts.filter(isNew).length;
  return (
    <Page
      title="Add a host"
      breadcrumbs={[{ title: 'Hosts', href: '/hosts' }]}
      text="Any Linux machine with Docker 20.10 or newer."
    >
      <ol className="guide">
        <Step number={1} title="Run a line on the machine, as root">
          {command === null ? (
            <InstallCommandForm onCreate={setCommand} />
          ) : (
            <>
              <CopyField text={command.text} label="line to run" />
              <p className="quiet">
                Works {command.hosts === 1 ? 'once' : `on ${command.hosts} machines`}, until{' '}
                <Timestamp at={command.expiresAt} />. It installs the agent, which connects to Skep and opens
                no port.
              </p>
            </>
          )}
        </Step>
        <Step
          number={2}
          title={
            addedHosts.length === 0
              ? 'Wait for it to appear'
              : `${formatList(addedHosts.map(({ name }) => name))} ${addedHosts.length === 1 ? 'is' : 'are'} here`
          }
          isLater={command === null && addedHosts.length === 0}
        >
          {addedHosts.map((host) => (
            <HostStatus key={host.id} host={host} />
          ))}
          {command !== null && missingCount > 0 && <WaitingNotice command={command} count={missingCount} />}
          {freeHosts.length > 0 && <HostChecks hosts={freeHosts} cluster={cluster?.id ?? null} />}
        </Step>
        <Step
          number={3}
          title={cluster ? `Add it to ${cluster.name}` : 'Create a swarm'}
          isLater={freeHosts.length === 0}
        >
          {freeHosts.length > 0 ? (
            <JoinButton hosts={freeHosts} />
          ) : (
            <p>{addedHosts.some(({ node }) => node) ? 'Done.' : 'When it is here.'}</p>
          )}
        </Step>
      </ol>
    </Page>
  );
};

// The guide for adding hosts: the user pastes an install command, then the hosts appear, are checked and join
// a swarm.
import '../style/guide.css';
import { type ReactNode, useState } from 'react';
import { Link } from 'wouter';
import { isLocalOnly, localOnlyWarning } from '../../../shared/local-only.ts';
import { FindingList } from '../actions/finding-list.tsx';
import { AdoptButton } from '../clusters/adopt-dialog.tsx';
import { useCluster } from '../frame/cluster.ts';
import { useSituation } from '../frame/situation.tsx';
import { nodesBreadcrumbs } from '../nodes/machine.ts';
import { FirstStackBanner } from '../overview/first-start.tsx';
import { LinkButton } from '../ui/button.tsx';
import { CopyField } from '../ui/copy-field.tsx';
import { Checkbox } from '../ui/field.tsx';
import { formatBytes, formatList, plural } from '../ui/format.ts';
import { Page } from '../ui/page.tsx';
import { State } from '../ui/state.tsx';
import { TimeSpan } from '../ui/time.tsx';
import { AutoJoinCause } from './auto-join.tsx';
import { JoinButton } from './buttons.tsx';
import { HostChecks } from './host-checks.tsx';
import { type InstallCommand, InstallCommandForm } from './install-command-form.tsx';
import { RejectedAgents } from './rejected.tsx';
import { getAutoJoinState, type HostSummary, isAvailableToJoin } from './state.ts';
import { useHosts } from './use-hosts.ts';

/** A host stays in the guide for this long after its enrolment, even if the page is reloaded. */
const recentMs = 3_600_000;

const isJoining = ({ autoJoin }: HostSummary): boolean => autoJoin?.state === 'WAITING';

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

const HostStatus = ({ host: { name, engine, node } }: { host: HostSummary }) => {
  // An adoption renames the cluster without an event for its hosts.
  const cluster = useSituation().clusters.find(({ id }) => id === node?.cluster.id);
  return (
    <p>
      {node ? (
        <State is="ok">
          <Link href={`/nodes/${node.id}`}>{name}</Link> is in {(cluster ?? node.cluster).name}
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
};

const AddedHost = ({ host }: { host: HostSummary }) => {
  const joinState = getAutoJoinState(host);
  if (!joinState) return <HostStatus host={host} />;
  return (
    <p>
      <State is={joinState[0]}>
        <span>
          <Link href={`/nodes/${host.id}`}>{host.name}</Link>: {joinState[1]}. <AutoJoinCause host={host} />
        </span>
      </State>
    </p>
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
      Nothing after a minute? Read what the command printed. A machine that Skep knows already is under{' '}
      <Link href="/nodes">Nodes</Link>.
    </p>
    <RejectedAgents since={command.createdAt} />
  </>
);

export default () => {
  const [command, setCommand] = useState<InstallCommand | null>(null);
  const [recentSince] = useState(() => new Date(Date.now() - recentMs).toISOString());
  /** A host stays in the guide after it has joined, so that the last step can show the result. */
  const [shownIds] = useState(() => new Set<string>());
  const [deselectedIds, setDeselectedIds] = useState<readonly string[]>([]);
  const { hosts } = useHosts();
  const currentCluster = useCluster();
  const cluster = useSituation().clusters.find(({ id }) => id === command?.clusterId) ?? currentCluster;
  const isNew = ({ enrolledAt }: HostSummary): boolean => command !== null && enrolledAt >= command.createdAt;
  const addedHosts = hosts.filter(
    (host) =>
      isNew(host) ||
      (!host.retiredAt &&
        (shownIds.has(host.id) || (host.enrolledAt >= recentSince && isAvailableToJoin(host)))),
  );
  for (const { id } of addedHosts) shownIds.add(id);
  const freeHosts = addedHosts.filter(
    (host) => isAvailableToJoin(host) && host.engine !== null && !isJoining(host),
  );
  const selectedHosts = freeHosts.filter(({ id }) => !deselectedIds.includes(id));
  const hasJoined = addedHosts.some(({ node }) => node) && !addedHosts.some(getAutoJoinState);
  const isAutomatic = command?.clusterId != null || addedHosts.some(isJoining);
  const missingCount = command === null ? 0 : command.hosts - addedHosts.filter(isNew).length;
  return (
    <Page
      title="Add a host"
      breadcrumbs={nodesBreadcrumbs}
      text="Any Linux machine with Docker 20.10 or newer."
    >
      <ol className="guide">
        <Step number={1} title="Run the install command on the machine, as root">
          {command === null ? (
            <InstallCommandForm onCreate={setCommand} />
          ) : (
            <>
              {isLocalOnly(command.text) && (
                <div className="warning" role="alert" data-code="LOCAL_ONLY">
                  <b>{localOnlyWarning.title}</b>
                  <p>{localOnlyWarning.remedy}. Then create a new install command.</p>
                </div>
              )}
              <CopyField text={command.text} label="install command" />
              <p className="quiet">
                Works {command.hosts === 1 ? 'once' : `on ${command.hosts} machines`}, and expires in{' '}
                <TimeSpan at={command.expiresAt} />. It installs the agent, which connects to Skep and opens
                no port.
              </p>
              <FindingList findings={command.warnings} clusterId={command.clusterId ?? undefined} />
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
            <AddedHost key={host.id} host={host} />
          ))}
          {command !== null && missingCount > 0 && <WaitingNotice command={command} count={missingCount} />}
          {selectedHosts.length > 0 && <HostChecks hosts={selectedHosts} cluster={cluster?.id ?? null} />}
        </Step>
        {cluster?.state === 'DISCOVERED' ? (
          <Step number={3} title="Adopt your swarm">
            <p>Skep found {cluster.name}, and only watches it until you adopt it.</p>
            <AdoptButton cluster={cluster} />
          </Step>
        ) : (
          <Step
            number={3}
            title={
              cluster
                ? `Add it to ${cluster.name}`
                : freeHosts.length > 0
                  ? 'Create a swarm'
                  : 'Adopt your swarm, or create one'
            }
            isLater={freeHosts.length === 0}
          >
            {freeHosts.length > 0 ? (
              <>
                {(freeHosts.length > 1 || selectedHosts.length === 0) &&
                  freeHosts.map(({ id, name }) => (
                    <Checkbox
                      key={id}
                      label={name}
                      isOn={!deselectedIds.includes(id)}
                      onChange={(isOn) =>
                        setDeselectedIds(
                          isOn ? deselectedIds.filter((other) => other !== id) : [...deselectedIds, id],
                        )
                      }
                    />
                  ))}
                {selectedHosts.length === 0 && <p className="quiet">Select at least one host.</p>}
                <JoinButton hosts={selectedHosts} />
              </>
            ) : (
              <p>
                {hasJoined
                  ? 'Done.'
                  : isAutomatic
                    ? 'The install command does this by itself.'
                    : 'When it is here.'}
              </p>
            )}
            {cluster && hasJoined && freeHosts.length === 0 && (
              <>
                <FirstStackBanner cluster={cluster} />
                <LinkButton href={`/?cluster=${cluster.id}`}>Open the overview of {cluster.name}</LinkButton>
              </>
            )}
          </Step>
        )}
      </ol>
    </Page>
  );
};

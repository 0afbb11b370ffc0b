// The page of a network: its addresses and the names of the services on it.
import { Link } from 'wouter';
import {
  NetworkMissingDocument,
  NetworkPageDocument,
  type NetworkPageQuery,
} from '../../generated/documents.ts';
import { useClusterId } from '../frame/cluster.ts';
import { useLiveQuery } from '../live/live.tsx';
import { wholeCluster } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { formatEnum } from '../ui/format.ts';
import { Banner, ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Page, Section } from '../ui/page.tsx';
import { type Column, Table } from '../ui/table.tsx';
import { NetworkTraits, RemoveNetworkButton } from './network-components.tsx';

type Service = NonNullable<NetworkPageQuery['network']>['services'][number];
type ServiceRow = Service & { href: string; missingOn: readonly { id: string; name: string }[] };

const path = [{ title: 'Networks', href: '/networks' }];

/**
 * Returns, by service id, the hosts from which the service is unreachable. This is a separate query because
 * it requires `host:read`.
 */
const useHostsMissingService = (
  cluster: string,
  id: string,
): ReadonlyMap<string, ServiceRow['missingOn']> => {
  const pause = usePermission()('host:read', wholeCluster(useClusterId(cluster))) !== null;
  const { data } = useLiveQuery(
    NetworkMissingDocument,
    { cluster, id },
    { topics: ['network', 'service', 'host'], pause },
  );
  return new Map(
    data?.network?.services.map((service) => [
      service.id,
      [
        ...new Map(
          service.discovery.flatMap(({ missingOn }) => (missingOn ?? []).map((host) => [host.id, host])),
        ).values(),
      ],
    ]),
  );
};

const columns: readonly Column<ServiceRow>[] = [
  {
    title: 'Service',
    cell: ({ name, href }) => <Link href={href}>{name}</Link>,
    sortValue: ({ name }) => name,
  },
  {
    title: 'Names on this network',
    cell: ({ discovery }) =>
      discovery.length === 0 ? (
        <span className="quiet">None</span>
      ) : (
        discovery.map(({ name, kind }) => (
          <small key={name}>
            <code>{name}</code>, {formatEnum(kind)}
          </small>
        ))
      ),
  },
  { title: 'Virtual IP', cell: ({ virtualIp }) => virtualIp ?? 'None', breakpoint: 'm' },
  {
    title: 'Not reached from',
    cell: ({ missingOn }) =>
      missingOn.length === 0 ? (
        <span className="quiet">–</span>
      ) : (
        <span className="bad" title="The kernel of these hosts has no IPVS">
          {missingOn.map(({ name }) => name).join(', ')}
        </span>
      ),
    breakpoint: 'm',
  },
];

export default ({ cluster, id }: { cluster: string; id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    NetworkPageDocument,
    { cluster, id },
    { topics: ['network', 'service'] },
  );
  const missingHosts = useHostsMissingService(cluster, id);
  if (loading) return <Loading what="the network" />;
  const network = data?.network;
  if (!network && errors.length > 0)
    return (
      <Page title="Network" breadcrumbs={path}>
        <ErrorList errors={errors} onRetry={reload} />
      </Page>
    );
  if (!network)
    return (
      <Page title="Network not found" breadcrumbs={path} text="It was removed, or you cannot see it.">
        <Link className="b" href={`/activity?target=${id}`}>
          Show its history
        </Link>
      </Page>
    );
  const rows = network.services.map((service) => ({
    ...service,
    href: `/services/${cluster}/${encodeURIComponent(service.name)}`,
    missingOn: missingHosts.get(service.id) ?? [],
  }));
  return (
    <Page
      title={network.name}
      breadcrumbs={path}
      text={<NetworkTraits network={network} />}
      actions={<RemoveNetworkButton network={network} />}
    >
      <ErrorList errors={errors} onRetry={reload} />
      {network.driver === null && (
        <Banner is="bad" title="This network has no addresses">
          The swarm gave it none, for example because the subnet is in use. Services on it cannot start.
        </Banner>
      )}
      <Section title="Services" text={rows.length}>
        {rows.length === 0 ? (
          <p className="quiet">Choose the networks of a service when you create or edit it.</p>
        ) : (
          <Table label="Services" items={rows} columns={columns} hasKeyboardNavigation />
        )}
      </Section>
      <Section title="Details">
        <DescriptionList
          facts={{
            Driver: network.driver,
            Scope: network.scope,
            Subnets:
              network.subnets
                .map(({ subnet, gateway, ipRange }) =>
                  [subnet, gateway && `gateway ${gateway}`, ipRange && `IP range ${ipRange}`]
                    .filter(Boolean)
                    .join(', '),
                )
                .join('; ') || null,
            Labels: network.labels.map(({ key, value }) => `${key}=${value}`).join(', ') || null,
            Id: <code>{network.id}</code>,
          }}
        />
      </Section>
    </Page>
  );
};

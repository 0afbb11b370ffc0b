// Lists where services can be reached: host names from proxy labels, then published ports.
import type { ReactNode } from 'react';
import { getNameInStack } from '../stacks/state.ts';
import { Card, CardList } from './card.tsx';
import { type Address, listProxyAddresses } from './proxy-addresses.ts';
import type { ServiceFacts } from './use-service-facts.ts';

const listPorts = ({ ports }: ServiceFacts): Address[] =>
  ports.map(({ published, target, protocol, mode }) => ({
    text: `${mode === 'HOST' ? 'Host port' : 'Port'} ${published ?? '(random)'} → ${target}/${protocol.toLowerCase()}`,
    href: null,
  }));

export const AddressesCard = ({ services }: { services: readonly ServiceFacts[] }): ReactNode => {
  const render = (service: ServiceFacts, addresses: readonly Address[]): ReactNode[] =>
    addresses.map(({ text, href }) => (
      <li key={`${service.id} ${text}`}>
        {href ? (
          <a href={href} target="_blank" rel="noreferrer">
            {text}
          </a>
        ) : (
          <span>{text}</span>
        )}{' '}
        {services.length > 1 && <span className="quiet">{getNameInStack(service)}</span>}
      </li>
    ));
  const items = [
    ...services.flatMap((service) => render(service, listProxyAddresses(service.labels))),
    ...services.flatMap((service) => render(service, listPorts(service))),
  ];
  return (
    <Card title="Addresses">
      {items.length > 0 ? (
        <CardList items={items} />
      ) : (
        <p className="quiet">No published ports, and no Traefik or Caddy host names.</p>
      )}
    </Card>
  );
};

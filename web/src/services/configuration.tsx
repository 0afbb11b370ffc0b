// Shows a service's configuration, grouped as in the edit form.
import type { ReactNode } from 'react';
import { formatServiceKind } from '../../../shared/service-kind.ts';
import { ServiceOptionsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { capitalize, formatEnum } from '../ui/format.ts';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { DescriptionList, Section } from '../ui/page.tsx';
import { Timestamp } from '../ui/time.tsx';
import { toServiceDraft } from './draft.ts';
import { splitLines } from './field-codecs.ts';
import { optionGroups, type ServiceOption } from './options.ts';
import { useNetworkNames } from './use-network-names.ts';

const CodeLines = ({ lines }: { lines: readonly string[] }) =>
  lines.map((line) => (
    <span key={line} className="long">
      <code>{line}</code>
      <br />
    </span>
  ));

const renderOptionValue = (
  text: string,
  kind: ServiceOption['kind'],
  choices: ServiceOption['choices'],
): ReactNode => {
  if (choices) return choices[text] ?? formatEnum(text);
  return kind === 'number' || kind === 'mebibytes' ? text : <CodeLines lines={splitLines(text)} />;
};

export const ServiceConfiguration = ({ cluster, id }: { cluster: string; id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceOptionsDocument,
    { cluster, id, toEdit: false, allowStale: true },
    { topics: ['service'], onlyIds: [id] },
  );
  const { getNetworkName } = useNetworkNames(cluster);
  if (loading) return <Loading what="its configuration" />;
  const service = data?.service;
  if (!service) return <ErrorList errors={errors} onRetry={reload} />;
  const { texts } = toServiceDraft(service, getNetworkName);
  const areValuesHidden = service.env.some(({ value }) => value === null);
  return (
    <>
      <ErrorList errors={errors} onRetry={reload} />
      <Section title="Kind of service">
        <DescriptionList
          facts={{
            Kind: capitalize(formatServiceKind(service.classification)),
            'To change it': 'Set the service label skep.kind to server, periodic or once.',
          }}
        />
      </Section>
      {optionGroups
        .map(({ title, options }) => ({ title, options: options.filter(({ path }) => texts[path]) }))
        .filter(({ options }) => options.length > 0)
        .map(({ title, options }) => (
          <Section key={title} title={title}>
            <DescriptionList
              facts={Object.fromEntries(
                options.map(({ path, label, kind, choices }) => [
                  label,
                  renderOptionValue(texts[path] ?? '', kind, choices),
                ]),
              )}
            />
          </Section>
        ))}
      {service.env.length > 0 && (
        <Section title="Variables" text={areValuesHidden && 'You need service:write to see the values'}>
          <CodeLines
            lines={service.env.map(({ name, value }) => (value === null ? name : `${name}=${value}`))}
          />
        </Section>
      )}
      <Section title="More">
        <DescriptionList
          facts={{
            Mode: formatEnum(service.mode),
            'Access to its hosts': service.privileged.length > 0 ? service.privileged.join(', ') : 'None',
            Created: <Timestamp at={service.createdAt} />,
            'Version index': service.version,
            Id: <code>{service.id}</code>,
          }}
        />
      </Section>
    </>
  );
};

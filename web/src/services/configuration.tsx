// What a service is made of, in the groups of its form.
import type { ReactNode } from 'react';
import { ServiceOptionsDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { Errors, Loading } from '../ui/notice.tsx';
import { Facts, Section } from '../ui/page.tsx';
import { When } from '../ui/time.tsx';
import { words } from '../ui/words.ts';
import { draftOf } from './draft.ts';
import { linesOf } from './kinds.ts';
import { groups, type Option } from './options.ts';
import { useNetworkNames } from './use-network-names.ts';

const Lines = ({ lines }: { lines: readonly string[] }) =>
  lines.map((line) => (
    <span key={line} className="long">
      <code>{line}</code>
      <br />
    </span>
  ));

const shownOf = (text: string, kind: Option['kind'], choices: Option['choices']): ReactNode => {
  if (choices) return choices[text] ?? words(text);
  return kind === 'number' || kind === 'mebibytes' ? text : <Lines lines={linesOf(text)} />;
};

export const Configuration = ({ cluster, id }: { cluster: string; id: string }) => {
  const { data, errors, loading, reload } = useLiveQuery(
    ServiceOptionsDocument,
    { cluster, id, toEdit: false },
    { topics: ['service'], onlyIds: [id] },
  );
  const { nameOf } = useNetworkNames(cluster);
  if (loading) return <Loading what="its configuration" />;
  const service = data?.service;
  if (!service) return <Errors errors={errors} onRetry={reload} />;
  const { texts } = draftOf(service, nameOf);
  const areHidden = service.env.some(({ value }) => value === null);
  return (
    <>
      <Errors errors={errors} onRetry={reload} />
      {groups
        .map(({ title, options }) => ({ title, options: options.filter(({ at }) => texts[at]) }))
        .filter(({ options }) => options.length > 0)
        .map(({ title, options }) => (
          <Section key={title} title={title}>
            <Facts
              facts={Object.fromEntries(
                options.map(({ at, label, kind, choices }) => [
                  label,
                  shownOf(texts[at] ?? '', kind, choices),
                ]),
              )}
            />
          </Section>
        ))}
      {service.env.length > 0 && (
        <Section title="Variables" text={areHidden && 'You need service:write to see the values'}>
          <Lines lines={service.env.map(({ name, value }) => (value === null ? name : `${name}=${value}`))} />
        </Section>
      )}
      <Section title="More">
        <Facts
          facts={{
            Mode: words(service.mode),
            'Access to its hosts': service.privileged.length > 0 ? service.privileged.join(', ') : 'None',
            Created: <When at={service.createdAt} />,
            'Version index': service.version,
            Id: <code>{service.id}</code>,
          }}
        />
      </Section>
    </>
  );
};

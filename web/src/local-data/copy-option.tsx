// The radio button for one copy of a service's data, with its node, its size and when it was used.
import '../style/guide.css';
import type { ReactElement } from 'react';
import { VolumesDocument } from '../../generated/documents.ts';
import { useLiveQuery } from '../live/live.tsx';
import { formatBytes } from '../ui/format.ts';
import type { CopyPlace } from './copies.ts';

type PlaceProps = { cluster: string; place: CopyPlace; showsHostname: boolean };

/** Measuring can take half a minute, so the dialog does not wait for it. */
const PlaceSizes = ({
  cluster,
  place: { node, hostname, sources },
  showsHostname,
}: PlaceProps): ReactElement => {
  const { data, loading } = useLiveQuery(VolumesDocument, { cluster, node, withSizes: true }, { topics: [] });
  const isSilent = data?.volumes?.gaps.some(({ isListed }) => !isListed) ?? false;
  const describeSize = (source: string): string => {
    if (loading) return 'measuring…';
    const volume = data?.volumes?.items.find(({ name }) => name === source);
    const unknown = isSilent ? 'size unknown, because Skep cannot read the node' : 'size unknown';
    const size = typeof volume?.bytes === 'number' ? formatBytes(volume.bytes) : unknown;
    return volume?.isStale ? `${size}, a stale copy` : size;
  };
  return (
    <small className="long">
      {sources
        .map((source) => `${source}${showsHostname ? ` on ${hostname}` : ''}: ${describeSize(source)}`)
        .join('; ')}
    </small>
  );
};

type Props = {
  cluster: string;
  title: string;
  places: readonly CopyPlace[];
  /** Says when the service used the copy. */
  usage: string;
  isSelected: boolean;
  /** Whether it has the focus when the dialog opens. */
  isFirst?: boolean;
  onSelect: () => void;
};

export const CopyOption = ({
  cluster,
  title,
  places,
  usage,
  isSelected,
  isFirst,
  onSelect,
}: Props): ReactElement => (
  <label>
    <input type="radio" name="copy" checked={isSelected} data-focus={isFirst} onChange={onSelect} />
    <b>{title}</b>
    {places.map((place) => (
      <PlaceSizes key={place.node} cluster={cluster} place={place} showsHostname={places.length > 1} />
    ))}
    <small>{usage}</small>
  </label>
);

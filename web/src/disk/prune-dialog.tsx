// The dialog that frees disk space on a host. It lists what the dry run would remove.
import { useState } from 'react';
import { PruneHostsDocument, type PruneHostsMutation } from '../../generated/documents.ts';
import { type Action, isOverridable } from '../actions/action.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { useRequest } from '../live/live.tsx';
import { Checkbox } from '../ui/field.tsx';
import { formatBytes, plural } from '../ui/format.ts';

type Preview = PruneHostsMutation['pruneHosts']['hosts'][number];

/** Without `logs` or `volume`, only what is unused and can be created again is removed. */
export type PruneTarget = { logs?: string; volume?: string; allImages?: boolean };

const deletionConsent = {
  label: 'Delete this data',
  text: 'It cannot be restored.',
  missing: 'Confirm that the data is deleted.',
};

const NameList = ({ noun, names }: { noun: string; names: readonly string[] }) =>
  names.length > 0 && (
    <details className="past">
      <summary>{plural(names.length, noun)}</summary>
      <ul>
        {names.map((name) => (
          <li key={name}>
            <code>{name}</code>
          </li>
        ))}
      </ul>
    </details>
  );

const PrunePreview = ({ preview: { containers, images, volumes, buildCacheBytes } }: { preview: Preview }) =>
  containers.length + images.length + volumes.length === 0 && buildCacheBytes === 0 ? (
    <p>There is nothing to remove.</p>
  ) : (
    <div>
      <h3>Will be removed</h3>
      {volumes.map((name) => (
        <p key={name}>The volume {name}, with its data</p>
      ))}
      <NameList noun="stopped container" names={containers} />
      <NameList
        noun="image"
        names={images.map(({ name, tags, bytes }) => `${tags.join(' and ') || name} (${formatBytes(bytes)})`)}
      />
      {buildCacheBytes !== 0 && (
        <p className="quiet">
          Build cache{buildCacheBytes !== null && `, up to ${formatBytes(buildCacheBytes)}`}
        </p>
      )}
    </div>
  );

const describePrune = (
  host: string,
  { logs, volume }: PruneTarget,
): Pick<Action, 'title' | 'subject' | 'meaning' | 'confirm' | 'phrases'> => {
  if (logs !== undefined)
    return {
      title: 'Remove old logs',
      subject: `of ${logs}`,
      meaning: `Removes its stopped containers from ${host}, with their logs. Running tasks stay.`,
    };
  if (volume !== undefined)
    return {
      title: 'Remove',
      subject: `the volume from ${host}`,
      meaning: 'Deletes its data for good, unless that is on an NFS or CIFS share. Nothing else is removed.',
      phrases: {
        base: `remove the volume ${volume} from ${host}`,
        doing: `removing the volume ${volume} from ${host}`,
        done: `removed the volume ${volume} from ${host}`,
      },
      // Anonymous volumes have 64 digits.
      confirm: /^[0-9a-f]{64}$/.test(volume) ? volume.slice(0, 12) : volume,
    };
  return {
    title: 'Prune',
    subject: host,
    meaning:
      'Removes stopped containers, unused images and build cache. Volumes, the task history and the images of services stay.',
  };
};

export const PruneDialog = ({
  host,
  target,
  onStart,
  onClose,
}: {
  host: { id: string; name: string };
  target: PruneTarget;
  onStart: (operation: { id: string }) => void;
  onClose: () => void;
}) => {
  const request = useRequest();
  const [allImages, setAllImages] = useState(target.allImages ?? false);
  const [previews, setPreviews] = useState<Readonly<Record<string, Preview | undefined>>>({});
  const { logs, volume } = target;
  const input = {
    hosts: [host.id],
    allImages,
    logs: logs === undefined ? [] : [logs],
    volumes: volume === undefined ? [] : [volume],
  };
  const key = JSON.stringify(input);
  const preview = previews[key];
  const action: Action = {
    ...describePrune(host.name, target),
    permission: 'host:prune',
    key,
    run: async (args) => {
      // What becomes unused while the dialog is open was not shown, so it stays.
      const previewLimit = volume === undefined ? null : [];
      const onlyItems = args.dryRun ? previewLimit : (preview?.itemIds ?? []);
      const { pruneHosts } = await request(PruneHostsDocument, { input: { ...input, onlyItems, ...args } });
      const { operation, hosts } = pruneHosts;
      const isPossible = operation.state === 'SUCCEEDED' || isOverridable(operation);
      if (args.dryRun) setPreviews((others) => ({ ...others, [key]: isPossible ? hosts[0] : undefined }));
      return operation;
    },
  };
  return (
    <ActionDialog
      action={action}
      consentTexts={{ LOCAL_DATA: deletionConsent }}
      onStart={onStart}
      onClose={onClose}
    >
      {logs === undefined && volume === undefined && (
        <Checkbox
          label="Also remove unused images that have a tag"
          text="Those that were built on this host cannot be pulled again."
          isOn={allImages}
          onChange={setAllImages}
        />
      )}
      {preview && <PrunePreview preview={preview} />}
    </ActionDialog>
  );
};

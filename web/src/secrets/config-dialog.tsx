// The dialog that shows the content of a config, and edits it.
import { useEffect, useState } from 'react';
import { sh } from '../../../shared/shell-quote.ts';
import { ConfigContentDocument, type ConfigContentQuery } from '../../generated/documents.ts';
import { useNameCluster } from '../frame/cluster.ts';
import { type ApiResponse, tryRequest } from '../live/transport.ts';
import { toObjectPlace } from '../session/grants.ts';
import { usePermission } from '../session/viewer.tsx';
import { Button } from '../ui/button.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Field } from '../ui/field.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { RotateSecretOrConfigDialog } from './dialogs.tsx';
import type { SecretOrConfig } from './kinds.ts';

export const ConfigDialog = ({
  config,
  startsEditing,
  onClose,
}: {
  config: SecretOrConfig;
  startsEditing: boolean;
  onClose: () => void;
}) => {
  const [response, setResponse] = useState<ApiResponse<ConfigContentQuery> | null>(null);
  const [isEditing, setEditing] = useState(startsEditing);
  const checkPermission = usePermission();
  const { id, name, cluster } = config;
  const nameCluster = useNameCluster(cluster.id);
  // The content is not cached, because each reading is audited.
  useEffect(() => {
    void tryRequest(ConfigContentDocument, { cluster: cluster.id, config: id }).then(setResponse);
  }, [cluster.id, id]);
  const content = response?.data?.configContent;
  if (isEditing && content?.text != null)
    return (
      <RotateSecretOrConfigDialog
        kind="config"
        target={content.config}
        currentValue={content.text}
        onClose={onClose}
      />
    );
  const disabledReason =
    checkPermission('config:write', toObjectPlace(config)) ??
    checkPermission('service:write', toObjectPlace(config)) ??
    (content?.text == null ? 'Only text can be edited' : null);
  return (
    <Dialog
      title={name}
      text="This reading is recorded in the audit log."
      onClose={onClose}
      footer={
        <>
          <Button onClick={onClose}>Close</Button>
          <Button variant="main" icon="edit" disabledReason={disabledReason} onClick={() => setEditing(true)}>
            Edit
          </Button>
        </>
      }
    >
      {response ? <ErrorList errors={response.errors} /> : <Loading what="the config" />}
      {content?.text === null && (
        <p>This config is not text. To save it: {nameCluster(sh`skep config cat ${name}`)}</p>
      )}
      {content?.text != null && (
        <Field label="Content">
          <textarea className="mono" rows={16} wrap="off" value={content.text} readOnly />
        </Field>
      )}
    </Dialog>
  );
};

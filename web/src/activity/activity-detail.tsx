// Shows an audit record for a sequence number (`/activity/41`) or an operation for an id (`/activity/01a2…`).
import { OperationPage } from './operation.tsx';
import { RecordPage } from './record.tsx';

export default ({ id }: { id: string }) =>
  /^[1-9]\d{0,8}$/.test(id) ? <RecordPage key={id} seq={Number(id)} /> : <OperationPage key={id} id={id} />;

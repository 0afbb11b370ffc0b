// The checkbox that gives a new or adopted cluster the protection level FULL.
import type { ReactElement } from 'react';
import { Checkbox } from '../ui/field.tsx';

export const fullProtectionText =
  'Skep pins services to their local data by itself, and refuses changes that lose data or stop a service.';

export const ProtectionField = (props: {
  isOn: boolean;
  onChange: (isOn: boolean) => void;
}): ReactElement => <Checkbox label="Protect the cluster" text={fullProtectionText} {...props} />;

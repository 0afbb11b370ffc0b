// An input that suggests the host's addresses but accepts any text, such as an interface name or an address
// with a port.
import { useId } from 'react';
import { Field } from '../ui/field.tsx';
import { getReachableAddresses, type HostSummary } from './state.ts';

export const AddressField = ({
  host,
  label,
  hint,
  placeholder,
  value,
  onChange,
}: {
  host: HostSummary;
  label: string;
  hint?: string;
  placeholder?: string;
  value: string;
  onChange: (value: string) => void;
}) => {
  const id = useId();
  return (
    <Field label={label} hint={hint}>
      <input
        type="text"
        list={id}
        placeholder={placeholder}
        value={value}
        maxLength={255}
        onChange={({ currentTarget }) => onChange(currentTarget.value)}
      />
      <datalist id={id}>
        {getReachableAddresses(host).map(({ address, interface: name }) => (
          <option key={address} value={address} label={name} />
        ))}
      </datalist>
    </Field>
  );
};

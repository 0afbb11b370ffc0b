// An input for the UDP port of overlay networks, limited to the range that Docker accepts.
import { TextField } from '../ui/field.tsx';

export const DataPathPortField = ({
  value,
  onChange,
}: {
  value: string;
  onChange: (value: string) => void;
}) => (
  <TextField
    label="Data path port (UDP)"
    type="number"
    min={1024}
    max={49_151}
    placeholder="4789"
    value={value}
    onChange={onChange}
  />
);

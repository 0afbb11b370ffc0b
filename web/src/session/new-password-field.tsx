// The field in which a user chooses a password.
import { TextField } from '../ui/field.tsx';

const minPasswordLength = 12;

export const NewPasswordField = ({
  value,
  onChange,
}: {
  value: string;
  onChange: (value: string) => void;
}) => (
  <TextField
    label="New password"
    hint={`At least ${minPasswordLength} characters.`}
    type="password"
    autoComplete="new-password"
    minLength={minPasswordLength}
    maxLength={200}
    value={value}
    onChange={onChange}
    required
  />
);

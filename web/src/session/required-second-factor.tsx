// The page on which an account adds the second factor that the server requires, before it can do anything else.
import { useEffect, useState } from 'react';
import { AddSecondFactorDocument, ViewerDocument, type ViewerQuery } from '../../generated/documents.ts';
import { type ApiError, type ApiResponse, tryRequest } from '../live/transport.ts';
import { Button } from '../ui/button.tsx';
import { ErrorList, Loading } from '../ui/notice.tsx';
import { AuthPage, Refusal } from './auth-page.tsx';
import { SecondFactorAdded, useSecondFactorFields } from './second-factor-fields.tsx';
import { signOut } from './session.ts';

/** The console or the consent page then continues at the same URL, or asks for a sign-in. */
const reload = (): void => location.reload();

const SetupPage = ({ name }: { name: string }) => {
  const { fields, input } = useSecondFactorFields(name);
  const [error, setError] = useState<ApiError | null>(null);
  const [warnings, setWarnings] = useState<readonly { message: string }[] | null>(null);
  const [isBusy, setBusy] = useState(false);
  const submit = async (): Promise<void> => {
    setBusy(true);
    const { data, errors } = await tryRequest(AddSecondFactorDocument, { input });
    setBusy(false);
    if (errors[0]?.code === 'UNAUTHENTICATED') return reload();
    setError(errors[0] ?? data?.act.failure ?? null);
    if (data?.act.state === 'SUCCEEDED') setWarnings(data.act.warnings);
  };
  if (warnings)
    return (
      <AuthPage title="Your second factor is added">
        <SecondFactorAdded warnings={warnings} />
        <Button variant="main" onClick={reload}>
          Continue
        </Button>
      </AuthPage>
    );
  return (
    <AuthPage title="Add a second factor">
      <p>
        This server requires a second factor for <b>{name}</b>. Scan the QR code with an authenticator app, or
        copy the setup key into it.
      </p>
      {error && <Refusal error={error} />}
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) void submit();
        }}
      >
        {fields}
        <Button type="submit" variant="main" isBusy={isBusy}>
          Add the second factor
        </Button>
      </form>
      <Button onClick={() => void signOut().then(reload)}>Sign out</Button>
    </AuthPage>
  );
};

export default () => {
  const [response, setResponse] = useState<ApiResponse<ViewerQuery> | null>(null);
  useEffect(() => void tryRequest(ViewerDocument, {}).then(setResponse), []);
  if (response === null) return <Loading what="Skep" />;
  if (response.data) return <SetupPage name={response.data.viewer.name} />;
  return (
    <main>
      <ErrorList errors={response.errors} onRetry={reload} />
    </main>
  );
};

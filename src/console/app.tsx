// Shows the sign-in form or the pages. All loaded data and all polling belong to the pages, so both
// end when the form appears. Only the editor's draft outlives them.

import { useLayoutEffect, useState } from 'preact/hooks';
import { ACCESS } from './api/auth-api.ts';
import { onRejection } from './api/request.ts';
import { forgetToken, storedToken } from './api/token.ts';
import { Pages } from './pages.tsx';
import { SignIn } from './sign-in.tsx';
import { TopBar } from './top-bar.tsx';
import { Button, PageHeader, Pending } from './ui/elements.tsx';
import { type ThemeSwitch, usePoll, useTheme } from './ui/hooks.ts';
import type { Edit } from './ui/session.ts';

export function App() {
  const themeSwitch = useTheme();
  const [form, setForm] = useState<{ reason?: string }>();
  const [edit, setEdit] = useState<OwnedEdit>();
  useLayoutEffect(
    () =>
      onRejection((reason) => {
        forgetToken();
        setForm((shown) => shown ?? { reason });
      }),
    [],
  );
  const signOut = (): void => {
    forgetToken();
    setEdit(undefined);
    setForm({});
    // Clear the URL's fragment, because it can contain the name of a key.
    history.replaceState(null, '', location.pathname);
  };
  if (form === undefined)
    return <SignedIn themeSwitch={themeSwitch} edit={edit} setEdit={setEdit} signOut={signOut} />;
  return (
    <>
      <TopBar themeSwitch={themeSwitch} />
      <main>
        <SignIn
          reason={form.reason}
          hasDraft={edit?.draft !== undefined}
          onSignedIn={() => setForm(undefined)}
        />
      </main>
    </>
  );
}

/** `owner` is undefined if the editor was opened while authentication was off. */
type OwnedEdit = Edit & { readonly owner: string | undefined };

interface SignedInProps {
  readonly themeSwitch: ThemeSwitch;
  readonly edit: OwnedEdit | undefined;
  readonly setEdit: (edit: OwnedEdit | undefined) => void;
  readonly signOut: () => void;
}

function SignedIn({ themeSwitch, edit, setEdit, signOut }: SignedInProps) {
  const { data: access, error } = usePoll(ACCESS);
  const owner = access?.user?.name;
  const isForeign = owner !== undefined && (edit?.owner ?? owner) !== owner;
  useLayoutEffect(() => {
    if (isForeign) setEdit(undefined);
  }, [isForeign]);
  if (access === undefined) {
    return (
      <>
        <TopBar themeSwitch={themeSwitch} />
        <main>
          {error && (
            <PageHeader title="Cannot load the console">
              {storedToken() && <Button onClick={signOut}>Sign out</Button>}
            </PageHeader>
          )}
          <Pending error={error} />
        </main>
      </>
    );
  }
  return (
    <Pages
      // Discards the cluster's data when the user loses the permission to see it.
      key={access.canMonitor}
      access={access}
      themeSwitch={themeSwitch}
      signOut={signOut}
      edit={isForeign ? undefined : edit}
      setEdit={(next) => setEdit(next && { ...next, owner })}
    />
  );
}

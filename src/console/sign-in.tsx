// Asks for a token. The field is an ordinary password field, so that password managers fill it.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { signIn } from './api/auth-api.ts';
import { IS_ENCRYPTED } from './api/token.ts';
import { asError } from './model/poller.ts';
import { Notice } from './ui/elements.tsx';

interface SignInProps {
  /** The node's message, such as that the token has expired. Undefined after a sign-out. */
  readonly reason: string | undefined;
  readonly hasDraft: boolean;
  readonly onSignedIn: () => void;
}

export function SignIn({ reason, hasDraft, onSignedIn }: SignInProps) {
  const field = useRef<HTMLInputElement>(null);
  const [problem, setProblem] = useState<string>();
  useLayoutEffect(() => {
    document.title = 'Sign in · MatrixKV';
    field.current?.focus();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    setProblem(undefined);
    signIn(field.current?.value.trim() ?? '').then(onSignedIn, (error) => {
      setProblem(asError(error).message);
      field.current?.select();
    });
  };
  if (!IS_ENCRYPTED) {
    return (
      <div class="card sign-in">
        <h1>Sign in</h1>
        <Notice tone="warning">
          This cluster requires a token, but this page is not encrypted. Open it with https://.
        </Notice>
      </div>
    );
  }
  return (
    <form class="card sign-in" onSubmit={submit}>
      <h1>Sign in</h1>
      {problem && <Notice tone="critical">{problem}</Notice>}
      {!problem && reason && <Notice tone="info">{reason}</Notice>}
      {hasDraft && <p>Sign in as the same user to continue with your unsaved draft.</p>}
      <label>
        Token
        <input ref={field} type="password" name="token" autocomplete="current-password" required />
      </label>
      <button type="submit" class="primary">
        Sign in
      </button>
      <p class="muted">
        An administrator creates an API token with <code>mkv token create USER</code>
      </p>
      <p class="muted">
        A Kubernetes service account gets a token with
        <code>{'kubectl create token ACCOUNT \\\n  --audience=matrixkv/CLUSTER.NAMESPACE'}</code>
      </p>
      <p class="muted">Only this tab keeps the token.</p>
    </form>
  );
}

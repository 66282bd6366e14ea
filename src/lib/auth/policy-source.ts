// The interface between a node's copy of the policy and the code that checks requests against it.

import type { Policy } from './policy.ts';

export interface PolicySource {
  /** Undefined until Prophet has responded once. The object changes only with the revision. */
  readonly policy: Policy | undefined;
  /**
   * Why the copy must not be used: it is missing, or Prophet has not confirmed it within
   * `--auth-max-age`. It is read for every request, so it must not read the clock.
   */
  readonly problem: string | undefined;
}

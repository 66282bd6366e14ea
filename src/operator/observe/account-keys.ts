// Chooses the keys with which nodes verify service account tokens, and tests them with the
// operator's own token. They are normally the API server's. EKS signs tokens with other keys, which
// only its issuer publishes.

import type { Clock } from '../../lib/kernel/clock.ts';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { claimsOf, signatureProblem } from '../../lib/tls/key-set.ts';
import type { KubeClient } from '../kube/kube-client.ts';
import type { TlsState } from '../model/tls-state.ts';
import type { AccountKeys } from '../objects/tls-objects.ts';
import type { ApiDiscovery } from './api-discovery.ts';
import { IssuerKeys } from './issuer-keys.ts';

export interface AccountKeySourceOptions {
  readonly clock: Clock;
  readonly kube: Pick<KubeClient, 'ownToken'>;
  readonly discovery: ApiDiscovery;
}

type Observation = Pick<TlsState, 'accounts' | 'accountsProblem' | 'ownTokenProblem'>;

/** The issuer of the tokens in Secrets, which differ from those that a pod requests. */
const LEGACY_ISSUER = 'kubernetes/serviceaccount';
const NO_PROBLEM = { accountsProblem: '', ownTokenProblem: '' } as const;

export class AccountKeySource {
  readonly #options: AccountKeySourceOptions;
  readonly #issuerKeys: IssuerKeys;

  constructor(options: AccountKeySourceOptions) {
    this.#options = options;
    this.#issuerKeys = new IssuerKeys(options.clock);
  }

  /** `last` are the keys that the cluster has, which stay while there are no better ones. */
  async observe(last: AccountKeys | undefined): Promise<Observation> {
    const listed = await this.#options.discovery.accountKeys();
    if (typeof listed === 'string') {
      return { ...NO_PROBLEM, accounts: last, accountsProblem: listed };
    }
    const token = await this.#options.kube.ownToken();
    const issuer = issuerOfPodToken(token);
    if (issuer === undefined) {
      if (listed.keys !== '{"keys":[]}') return { ...NO_PROBLEM, accounts: listed };
      return { ...NO_PROBLEM, accounts: last, accountsProblem: 'the API server lists no keys' };
    }
    const chosen = await this.#choose(token, { listed, last });
    if (issuer === listed.issuer) return chosen;
    const ownTokenProblem = `the operator's token names the issuer ${issuer}, but the API server names ${listed.issuer}. If the issuer has changed, restart the operator and the applications`;
    return { ...chosen, ownTokenProblem };
  }

  async #choose(
    token: string,
    { listed, last }: { readonly listed: AccountKeys; readonly last: AccountKeys | undefined },
  ): Promise<Observation> {
    const check = (keySet: string): Promise<string | undefined> =>
      signatureProblem(token, { keySet });
    const listedProblem = await check(listed.keys);
    if (listedProblem === undefined) return { ...NO_PROBLEM, accounts: listed };
    const { issuer } = listed;
    let cause: string;
    try {
      const keys = await this.#issuerKeys.read(issuer);
      const problem = await check(keys);
      if (problem === undefined) return { ...NO_PROBLEM, accounts: { issuer, keys } };
      cause = `the issuer's keys do not verify it either (${problem})`;
    } catch (error) {
      cause = `the issuer's keys are unavailable (${MatrixError.from(error).text}). Let the operator reach ${issuer}`;
    }
    const problem = `the API server's keys do not verify the operator's token (${listedProblem}), and ${cause}`;
    const accounts = { issuer, keys: (last ?? listed).keys };
    return (await check(accounts.keys)) === undefined
      ? { ...NO_PROBLEM, accounts, accountsProblem: problem }
      : { ...NO_PROBLEM, accounts, ownTokenProblem: problem };
  }
}

/** The issuer of a pod's service account token. Undefined for other tokens, such as a user's. */
function issuerOfPodToken(token: string): string | undefined {
  const { iss, sub } = claimsOf(token) ?? {};
  const isAccount = String(sub).startsWith('system:serviceaccount:');
  return isAccount && iss !== LEGACY_ISSUER ? iss : undefined;
}

// Opens a node's TLS files and service account keys, and reloads them on request.

import type { Verifiers } from '../../auth/caller.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Observer } from '../../kernel/observer.ts';
import { CredentialStore } from '../../tls/credential-store.ts';
import type { SecurityConfig } from '../config/security-config.ts';
import { NodeTls } from './node-tls.ts';
import { ServiceAccountKeys } from './service-account-keys.ts';
import { ServiceAccounts } from './service-accounts.ts';

export interface NodeSecurity {
  readonly tls: NodeTls;
  readonly verifiers: Verifiers;
  /** Never rejects. */
  reload(): Promise<void>;
  close(): void;
}

/**
 * Undefined with `--tls off`. Rejects with INVALID_ARGUMENT for invalid TLS files. An invalid key
 * file is only a warning, because all other credentials work without it.
 */
export async function openSecurity(
  config: SecurityConfig & { readonly clusterId: string; readonly name: string },
  { clock, observer }: { readonly clock: Clock; readonly observer: Observer },
): Promise<NodeSecurity | undefined> {
  const { clusterId, name, auth } = config;
  if (config.tls === undefined) return undefined;
  const { mode, directory } = config.tls;
  const { log } = observer;
  const store = await CredentialStore.open({ directory, clusterId, name, clock, log });
  const authenticatesClients = auth !== undefined;
  const tls = new NodeTls({ mode, clusterId, authenticatesClients, store, clock, observer });
  const accounts = auth?.serviceAccounts;
  const keys = accounts && new ServiceAccountKeys({ ...accounts, clock, log });
  await keys?.reload();
  const serviceAccounts = accounts && keys && new ServiceAccounts({ ...accounts, keys, clock });
  return {
    tls,
    verifiers: { certificate: tls.checkClient, serviceAccounts },
    reload: async () => {
      await Promise.all([store.reload(), keys?.reload()]);
    },
    close: () => {
      tls.close();
      keys?.close();
    },
  };
}

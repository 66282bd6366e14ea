// Opens a node's TLS files and service account keys, and reloads them on request.

import type { Verifiers } from '../../lib/auth/caller.ts';
import { CredentialStore } from '../../lib/tls/credential-store.ts';
import { ServiceAccountKeys } from '../access/service-account-keys.ts';
import { ServiceAccounts } from '../access/service-accounts.ts';
import type { SecurityConfig } from '../config/security-config.ts';
import { NodeTls, type NodeTlsOptions } from '../server/tls/node-tls.ts';

export type SecurityPorts = Pick<
  NodeTlsOptions,
  'clock' | 'threadMs' | 'observer' | 'onPlaintextCredentials' | 'isProtected'
>;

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
  ports: SecurityPorts,
): Promise<NodeSecurity | undefined> {
  const { clusterId, name, auth } = config;
  if (config.tls === undefined) return undefined;
  const { mode, directory } = config.tls;
  const { clock } = ports;
  const { log } = ports.observer;
  const store = await CredentialStore.open({ directory, clusterId, name, clock, log });
  const authenticatesClients = auth !== undefined;
  const tls = new NodeTls({ ...ports, mode, clusterId, authenticatesClients, store });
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

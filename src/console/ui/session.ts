// The state that all pages share.

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { ShardList } from '../api/cluster-api.ts';
import type { Topology } from '../model/nodes.ts';
import type { ClusterEvent } from '../model/responses.ts';
import type { Traffic } from '../model/traffic.ts';
import type { Live, Theme } from './hooks.ts';

export interface Session {
  readonly topology: Live<Topology>;
  readonly shards: Live<ShardList>;
  readonly traffic: Live<Traffic>;
  readonly events: Live<readonly ClusterEvent[]>;
  readonly theme: Theme;
  /** Announces the result of an action, and polls for its effects. */
  readonly report: (message: string) => void;
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (session === undefined) throw new Error('The component is outside of the application');
  return session;
}

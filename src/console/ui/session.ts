// The state that all pages share.

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { ListedEvent } from '../../lib/api/admin/activity.ts';
import type { KeyspaceSurvey } from '../../lib/api/keyspace/keyspace-service.ts';
import type { ShardList } from '../api/cluster-api.ts';
import type { Entry } from '../api/keys-api.ts';
import type { Access } from '../model/access.ts';
import type { Draft } from '../model/draft.ts';
import type { LifetimeDraft } from '../model/lifetime.ts';
import type { Topology } from '../model/nodes.ts';
import type { Traffic } from '../model/traffic.ts';
import type { Live, Theme } from './hooks.ts';

export interface Session {
  readonly access: Access;
  readonly topology: Live<Topology>;
  readonly shards: Live<ShardList>;
  readonly traffic: Live<Traffic>;
  /** Empty, and not polled, while the cluster has no keyspace. */
  readonly survey: Live<KeyspaceSurvey>;
  readonly events: Live<readonly ListedEvent[]>;
  /** Changes when the keys on the page must be read again. */
  readonly keysRevision: number;
  readonly reloadKeys: () => void;
  /** Defined while the key editor is open. */
  readonly edit: Edit | undefined;
  readonly setEdit: (edit: Edit | undefined) => void;
  readonly theme: Theme;
  /** Announces the result of an action, and polls for its effects. */
  readonly report: (message: string) => void;
}

/** The state of the key editor. No page owns it, so it survives navigation and a new sign-in. */
export interface Edit {
  /** The key as text, in the notation of `parseKey`. */
  readonly name: string;
  /** Absent for a new key. */
  readonly entry?: Entry;
  /** The prefix that was listed when the user began a new key. */
  readonly prefix?: string;
  /** Absent until the user changes the value. */
  readonly draft?: Draft;
  /** Absent until the user changes the lifetime. */
  readonly lifetime?: LifetimeDraft;
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (session === undefined) throw new Error('The component is outside of the application');
  return session;
}

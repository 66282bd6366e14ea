// Follows the state of one keyspace, and browses its keys, read-only and without live updates.

import { useCallback, useLayoutEffect, useMemo } from 'preact/hooks';
import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import { KEYSPACE_STATES, stateOf } from '../../lib/api/keyspace/keyspace-state.ts';
import { describeOversized, requestLimitsOf } from '../../lib/api/keyspace/request-limits.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import type { PageStart } from '../api/keys-api.ts';
import {
  type KeyspaceLookup,
  listKeyspaceKeys,
  lookupsOf,
  readKeyspaceKey,
} from '../api/keyspaces-api.ts';
import { KeyBrowser } from '../keys/key-browser.tsx';
import { useRetriedLoad } from '../keys/live-keys.tsx';
import { ValueView } from '../keys/value-view.tsx';
import { coversKeyspace } from '../model/access.ts';
import { countOf } from '../model/format.ts';
import { parseKey } from '../model/key-notation.ts';
import {
  Button,
  Card,
  Empty,
  Facts,
  KeyText,
  Notice,
  PageHeader,
  Pending,
  Prose,
} from '../ui/elements.tsx';
import { useIsVisible, usePoll } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';
import { StateLabel, StateNotices, useKeyspaces } from './keyspace-state.tsx';
import { Usage } from './usage.tsx';

interface Place {
  readonly name: string;
  readonly query: URLSearchParams;
}

export function KeyspacePage({ name, query }: Place) {
  const { access } = useSession();
  // The name becomes part of a path and a header.
  const isName = /^[a-z0-9-]+$/.test(name);
  if (isName && (access.canMonitor || coversKeyspace(access, name)))
    return <KnownKeyspace name={name} query={query} />;
  return (
    <>
      <PageHeader title={`Keyspace ${name}`} />
      {isName ? <Denied name={name} /> : <Empty title="This is not the name of a keyspace" />}
    </>
  );
}

function KnownKeyspace({ name, query }: Place) {
  const { access, reloadKeys } = useSession();
  const { data, error, isStale, refresh } = usePoll(useMemo(() => lookupsOf([name]), [name]));
  const listed = useKeyspaces()?.find((one) => one.name === name);
  // The list names the lost nodes, and spares the wait for a keyspace that does not respond.
  const isSilent = listed?.phase === 'unavailable' && (data?.[0] ?? listed).phase === 'unavailable';
  const keyspace = isSilent ? listed : data?.[0];
  const known = keyspace?.phase === 'unknown' ? undefined : keyspace;
  const status = known?.phase === 'unavailable' ? undefined : known;
  const oversized = status && describeOversized(status);
  const summary = (
    <>
      {known && <StateLabel keyspace={known} isStale={isStale} />}
      {status && <Summary keyspace={status} />}
    </>
  );
  const reload = (): void => {
    refresh();
    reloadKeys();
  };
  return (
    <>
      <PageHeader title={`Keyspace ${name}`} status={summary}>
        <Button onClick={reload}>Refresh</Button>
      </PageHeader>
      {known && !isStale && <StateNotices keyspaces={[known]} />}
      {oversized && (
        <Notice tone="warning">
          <Prose text={oversized} />.
        </Notice>
      )}
      {keyspace === undefined ? (
        <Pending error={error} />
      ) : coversKeyspace(access, name) || keyspace.phase === 'unknown' ? (
        <Keys keyspace={keyspace} query={query} />
      ) : (
        <Denied name={name} />
      )}
    </>
  );
}

/** Reads keys only from a keyspace that serves them: a read of `default` could even create it. */
function Keys({ keyspace, query }: { keyspace: KeyspaceLookup; query: URLSearchParams }) {
  const { name } = keyspace;
  const list = useCallback((from: PageStart) => listKeyspaceKeys(name, from), [name]);
  const live = { isActive: useIsVisible(), onShow: () => {} };
  if (keyspace.phase === 'unknown') return <Pending error={keyspace.error} />;
  if (keyspace.phase === 'unavailable' || KEYSPACE_STATES[stateOf(keyspace).state] === 'nothing')
    return <Empty title="No keys to show">They appear when the keyspace serves clients.</Empty>;
  const [prefix, selected] = [query.get('prefix') ?? '', query.get('key') ?? ''];
  return (
    <KeyBrowser
      // Reads the keys again after a restore, and when the keyspace's own users are turned off.
      key={`${keyspace.source} ${keyspace.auth?.enabled}`}
      keyspace={name}
      list={list}
      prefix={prefix}
      selected={selected}
      live={live}
    >
      <KeyspaceKey key={selected} keyspace={name} name={selected} />
    </KeyBrowser>
  );
}

function Denied({ name }: { name: string }) {
  const { canAdminister, user } = useSession().access;
  return (
    <Empty title="You have no permission to read this keyspace">
      {canAdminister
        ? 'The permission admin does not include it. Grant'
        : 'An administrator grants'}{' '}
      it with <code>{`mkv user grant ${user?.name} --keyspace ${name}`}</code>
    </Empty>
  );
}

function Summary({ keyspace }: { keyspace: Keyspace }) {
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(keyspace);
  return (
    <>
      <Usage keyspace={keyspace} />
      <span class="muted">
        {countOf(keyspace.keys, 'key')} at revision {keyspace.revision}
      </span>
      <span class="muted">
        Requests up to {formatSize(maxRequestBytes)} and {maxTxnOps} operations
      </span>
    </>
  );
}

/** `name` is the key as `formatKey` writes it. */
function KeyspaceKey({ keyspace, name }: { keyspace: string; name: string }) {
  const load = useCallback(async () => readKeyspaceKey(keyspace, parseKey(name)), [keyspace, name]);
  const { data: entry, error, isDone } = useRetriedLoad(load, useIsVisible());
  // Scroll up, because a narrow screen shows the value above the list.
  useLayoutEffect(() => scrollTo(0, 0), []);
  if (entry === undefined) {
    return (
      <Card title="Value" class="key-detail">
        {isDone && !error ? <Empty title="The key does not exist" /> : <Pending error={error} />}
      </Card>
    );
  }
  const facts = {
    'Created at revision': entry.createRevision,
    'Modified at revision': entry.modRevision,
    Lease: entry.leaseId ? <code>{entry.leaseId}</code> : 'none',
  };
  return (
    <Card title="Value" class="key-detail">
      <div class="key-heading">
        <KeyText bytes={entry.key} />
      </div>
      <Facts facts={facts} />
      <ValueView value={entry.value} label={`Version ${entry.version}`} />
    </Card>
  );
}

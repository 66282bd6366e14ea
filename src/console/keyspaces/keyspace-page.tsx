// Browses the keys of one keyspace, read-only and without live updates.

import { useCallback, useLayoutEffect } from 'preact/hooks';
import type { Keyspace } from '../../lib/api/admin/cluster.ts';
import { describeOversized, requestLimitsOf } from '../../lib/api/keyspace/request-limits.ts';
import { formatSize } from '../../lib/kernel/quantity.ts';
import type { PageStart } from '../api/keys-api.ts';
import { listKeyspaceKeys, readKeyspace, readKeyspaceKey } from '../api/keyspaces-api.ts';
import { KeyBrowser } from '../keys/key-browser.tsx';
import type { LiveView } from '../keys/live-keys.tsx';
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
} from '../ui/elements.tsx';
import { useLoad } from '../ui/hooks.ts';
import { useSession } from '../ui/session.ts';
import { FullNotices, Usage } from './keyspaces-page.tsx';

const NOT_LIVE: LiveView = { isActive: false, onShow: () => {} };

export function KeyspacePage({ name, query }: { name: string; query: URLSearchParams }) {
  const { access, keysRevision, reloadKeys } = useSession();
  // The status comes first, because a read of the keyspace `default` can create it.
  const load = useCallback(async () => {
    // The name becomes part of a path and a header.
    if (!/^[a-z0-9-]+$/.test(name)) throw new Error('This is not the name of a keyspace');
    if (!coversKeyspace(access, name))
      throw new Error('You have no permission to read this keyspace');
    return { status: access.canMonitor ? await readKeyspace(name) : undefined };
  }, [name, access]);
  const { data, error } = useLoad(load, keysRevision);
  const list = useCallback((from: PageStart) => listKeyspaceKeys(name, from), [name]);
  const [prefix, selected] = [query.get('prefix') ?? '', query.get('key') ?? ''];
  const status = data?.status && (
    <>
      <Usage keyspace={data.status} />
      <span class="muted">
        {countOf(data.status.keys, 'key')} at revision {data.status.revision}
      </span>
      <RequestLimits keyspace={data.status} />
    </>
  );
  const oversized = data?.status && describeOversized(data.status);
  return (
    <>
      <PageHeader title={`Keyspace ${name}`} status={status}>
        <Button onClick={reloadKeys}>Refresh</Button>
      </PageHeader>
      {data?.status && <FullNotices keyspaces={[data.status]} />}
      {oversized && <Notice tone="warning">{oversized}.</Notice>}
      {data === undefined ? (
        <Pending error={error} />
      ) : (
        <KeyBrowser keyspace={name} list={list} prefix={prefix} selected={selected} live={NOT_LIVE}>
          <KeyspaceKey key={selected} keyspace={name} name={selected} />
        </KeyBrowser>
      )}
    </>
  );
}

function RequestLimits({ keyspace }: { keyspace: Keyspace }) {
  const { maxRequestBytes, maxTxnOps } = requestLimitsOf(keyspace);
  return (
    <span class="muted">
      Requests up to {formatSize(maxRequestBytes)} and {maxTxnOps} operations
    </span>
  );
}

/** `name` is the key as `formatKey` writes it. */
function KeyspaceKey({ keyspace, name }: { keyspace: string; name: string }) {
  const load = useCallback(async () => readKeyspaceKey(keyspace, parseKey(name)), [keyspace, name]);
  const { data: entry, error, isDone } = useLoad(load, useSession().keysRevision);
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

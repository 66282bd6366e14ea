// The pages that the user may see. Polling here lets the charts keep their history across pages.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { WARNINGS } from './api/auth-api.ts';
import { EVENTS, SHARDS, type ShardList, TOPOLOGY, TRAFFIC } from './api/cluster-api.ts';
import { SURVEY } from './api/keyspaces-api.ts';
import { NodePage, NodesPage } from './cluster/node-pages.tsx';
import { ShardPage, ShardsPage } from './cluster/shard-pages.tsx';
import { HealthBanner, useHealth } from './health-banner.tsx';
import { KeyEditor } from './keys/key-editor.tsx';
import { KeysPage } from './keys/keys-page.tsx';
import { KeyspacePage } from './keyspaces/keyspace-page.tsx';
import { KeyspacesPage } from './keyspaces/keyspaces-page.tsx';
import { LeasesPage } from './leases/leases-page.tsx';
import type { Access } from './model/access.ts';
import { OverviewPage } from './overview/overview-page.tsx';
import { TopBar } from './top-bar.tsx';
import { Button, Empty, PageHeader, Pending, Status } from './ui/elements.tsx';
import { type ThemeSwitch, usePoll } from './ui/hooks.ts';
import { type Route, useRoute } from './ui/route.ts';
import { type Session, SessionContext, useSession } from './ui/session.ts';

const SECTIONS = new Map([
  ['', 'Overview'],
  ['nodes', 'Nodes'],
  ['shards', 'Shards'],
  ['keys', 'Keys'],
  ['leases', 'Leases'],
  ['keyspaces', 'Keyspaces'],
]);
const KEY_SECTIONS = ['keys', 'leases'];
const TOAST_MS = 6_000;

interface PagesProps extends Pick<Session, 'access' | 'edit' | 'setEdit'> {
  readonly themeSwitch: ThemeSwitch;
  readonly signOut: () => void;
}

export function Pages({ themeSwitch, signOut, ...shared }: PagesProps) {
  const { access, edit } = shared;
  const { canMonitor } = access;
  const route = useRoute([...SECTIONS.keys()].find((path) => mayOpen(access, path)) ?? 'keys');
  const [topology, shards] = [usePoll(TOPOLOGY, canMonitor), usePoll(SHARDS, canMonitor)];
  const [traffic, events] = [usePoll(TRAFFIC, canMonitor), usePoll(EVENTS, canMonitor)];
  const survey = useSurvey(shards.data);
  const warnings = usePoll(WARNINGS, canMonitor).data ?? [];
  const [keysRevision, setKeysRevision] = useState(0);
  const reloadKeys = (): void => setKeysRevision((last) => last + 1);
  const [toast, setToast] = useState<{ message: string }>();
  useEffect(() => {
    const timer = setTimeout(() => setToast(undefined), TOAST_MS);
    return () => clearTimeout(timer);
  }, [toast]);
  const report = (message: string): void => {
    setToast({ message });
    for (const live of [topology, shards, events]) live.refresh();
  };
  const main = useRef<HTMLElement>(null);
  const page = `${route.section}/${route.id}`;
  const shownPage = useRef(page);
  useLayoutEffect(() => {
    document.title = `${SECTIONS.get(route.section) ?? 'Not found'} · MatrixKV`;
    if (shownPage.current === page) return;
    shownPage.current = page;
    // The browser neither moves the focus nor scrolls up when only the URL's fragment changes.
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page]);
  const polled = { topology, shards, traffic, events, survey };
  const session = { ...shared, ...polled, keysRevision, reloadKeys, theme: themeSwitch[0], report };
  return (
    <SessionContext.Provider value={session}>
      <TopBar themeSwitch={themeSwitch} clusterId={topology.data?.cluster.clusterId}>
        <Navigation section={route.section} signOut={signOut} />
      </TopBar>
      <main ref={main} tabIndex={-1}>
        {(route.section === '' || topology.error) && <HealthBanner warnings={warnings} />}
        <Page key={page} route={route} />
      </main>
      {edit && <KeyEditor edit={edit} />}
      <output class="toast">{toast?.message}</output>
    </SessionContext.Provider>
  );
}

/** Every page shows the health, which depends on the keyspaces. Their reads wake no shard. */
function useSurvey(list: ShardList | undefined): Session['survey'] {
  const survey = usePoll(SURVEY, holdsKeyspaces(list));
  if (list === undefined || holdsKeyspaces(list)) return survey;
  return { data: { keyspaces: [], unavailable: [] }, isStale: false, refresh: survey.refresh };
}

function holdsKeyspaces(list: ShardList | undefined): boolean {
  return list?.shards.some(({ keyspace }) => keyspace) === true;
}

function Navigation({ section, signOut }: { section: string; signOut: () => void }) {
  const { access, shards } = useSession();
  const health = useHealth();
  const hasKeyspaces = !access.canMonitor || holdsKeyspaces(shards.data);
  const sections = [...SECTIONS].filter(
    ([path]) => mayOpen(access, path) && (path !== 'keyspaces' || hasKeyspaces),
  );
  return (
    <>
      <nav aria-label="Sections">
        {sections.map(([path, title]) => (
          <a key={path} href={`#/${path}`} aria-current={path === section && 'page'}>
            {title}
          </a>
        ))}
      </nav>
      {access.canMonitor && <Status {...health} />}
      {access.user && (
        <div class="user">
          <span title={`Signed in as ${access.user.name}`}>{access.user.name}</span>
          {access.user.hasToken && <Button onClick={signOut}>Sign out</Button>}
        </div>
      )}
    </>
  );
}

function mayOpen({ canMonitor, readable, writable, keyspaces }: Access, section: string): boolean {
  if (section === 'keyspaces') return canMonitor || keyspaces.length > 0;
  return KEY_SECTIONS.includes(section) ? readable.length + writable.length > 0 : canMonitor;
}

function Denied({ section }: { section: string }) {
  const { hasPermissions } = useSession().access;
  const needed = KEY_SECTIONS.includes(section) ? 'read or write' : 'monitor';
  return (
    <>
      <PageHeader title="No access" />
      <Empty
        title={
          hasPermissions ? `This page needs the permission ${needed}` : 'You have no permissions'
        }
      >
        An administrator can grant permissions with <code>mkv user add</code> or{' '}
        <code>mkv user grant</code>. They take effect without a reload.
      </Empty>
    </>
  );
}

function Page({ route: { section, id, query } }: { route: Route }) {
  const session = useSession();
  const { data: topology, error } = session.topology;
  const title = SECTIONS.get(section);
  if (title && !mayOpen(session.access, section)) return <Denied section={section} />;
  if (section === '') return <OverviewPage />;
  if (section === 'keys') return <KeysPage query={query} />;
  if (section === 'leases') return <LeasesPage />;
  if (section === 'keyspaces')
    return id === '' ? <KeyspacesPage /> : <KeyspacePage name={id} query={query} />;
  if (title === undefined || topology === undefined) {
    return (
      <>
        <PageHeader title={title ?? 'Not found'} />
        {title ? <Pending error={error} /> : <Empty title="The console has no such page" />}
      </>
    );
  }
  if (section === 'nodes') {
    return id === '' ? <NodesPage topology={topology} /> : <NodePage id={id} topology={topology} />;
  }
  return id === '' ? <ShardsPage topology={topology} /> : <ShardPage id={id} topology={topology} />;
}

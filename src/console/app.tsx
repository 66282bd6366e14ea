// The frame around all pages. It polls the cluster, so the charts keep their history across pages.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { EVENTS, SHARDS, TOPOLOGY, TRAFFIC } from './api/cluster-api.ts';
import { NodePage, NodesPage } from './cluster/node-pages.tsx';
import { ShardPage, ShardsPage } from './cluster/shard-pages.tsx';
import { HealthBanner, useHealth } from './health-banner.tsx';
import { KeysPage } from './keys/keys-page.tsx';
import { OverviewPage } from './overview/overview-page.tsx';
import { Empty, PageHeader, Pending, Status } from './ui/elements.tsx';
import { usePoll, useTheme } from './ui/hooks.ts';
import { Icon } from './ui/icon.tsx';
import { type Route, useRoute } from './ui/route.ts';
import { SessionContext, useSession } from './ui/session.ts';

const SECTIONS = new Map([
  ['', 'Overview'],
  ['nodes', 'Nodes'],
  ['shards', 'Shards'],
  ['keys', 'Keys'],
]);
const TOAST_MS = 6_000;

export function App() {
  const route = useRoute();
  const [theme, toggleTheme] = useTheme();
  const [topology, shards] = [usePoll(TOPOLOGY), usePoll(SHARDS)];
  const [traffic, events] = [usePoll(TRAFFIC), usePoll(EVENTS)];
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
    // The browser does neither of these for a change of the fragment.
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [page]);
  return (
    <SessionContext.Provider value={{ topology, shards, traffic, events, theme, report }}>
      <TopBar section={route.section} onToggleTheme={toggleTheme} />
      <main ref={main} tabIndex={-1}>
        {(route.section === '' || topology.error) && <HealthBanner />}
        <Page key={page} route={route} />
      </main>
      <output class="toast">{toast?.message}</output>
    </SessionContext.Provider>
  );
}

function TopBar({ section, onToggleTheme }: { section: string; onToggleTheme: () => void }) {
  const { topology, theme } = useSession();
  const health = useHealth();
  const other = theme === 'dark' ? 'light' : 'dark';
  return (
    <header class="top-bar">
      <div class="brand">
        <img src="icon.svg" alt="" width="22" height="22" />
        <strong>MatrixKV</strong>
        <span title="Cluster id">{topology.data?.cluster.clusterId}</span>
      </div>
      <nav aria-label="Sections">
        {[...SECTIONS].map(([path, title]) => (
          <a key={path} href={`#/${path}`} aria-current={path === section && 'page'}>
            {title}
          </a>
        ))}
      </nav>
      <Status {...health} />
      <button type="button" aria-label={`Switch to the ${other} theme`} onClick={onToggleTheme}>
        <Icon name={other} />
      </button>
    </header>
  );
}

function Page({ route: { section, id, query } }: { route: Route }) {
  const { data: topology, error } = useSession().topology;
  const title = SECTIONS.get(section);
  if (section === '') return <OverviewPage />;
  if (section === 'keys') return <KeysPage query={query} />;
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

// The PromQL fragments that dashboards and alerts share. Each takes the label matchers of its
// scope, so that a panel and its alert compute the same value.

/** All nodes of the selected cluster. An empty variable matches targets without that label. */
export const CLUSTER = 'namespace="$namespace",matrixkv_cluster="$cluster"';
/** The selected nodes of that cluster. */
export const NODES = `${CLUSTER},instance=~"$node"`;

export const PER_NODE = { by: 'instance' };

/** The labels that identify a cluster, and a node. */
export const CLUSTER_LABELS = 'namespace, matrixkv_cluster';
export const NODE_LABELS = `${CLUSTER_LABELS}, instance`;

/** Every node of every release exports this gauge, and no other program does. */
export const ANY_NODE_METRIC = 'matrixkv_store_shards';

export function select(metric: string, ...matchers: readonly string[]): string {
  const all = matchers.filter((matcher) => matcher !== '').join(',');
  return all === '' ? metric : `${metric}{${all}}`;
}

export function prophetLeader(scope: string): string {
  return `(${select('matrixkv_prophet_is_leader', scope)} == 1)`;
}

/**
 * A cluster-wide gauge, or nothing while Prophet has no leader that has heard from the stores. All
 * other nodes export the gauge as 0, which would look healthy.
 */
export function prophetGauge(metric: string, options: Grouping = {}): string {
  const { scope = CLUSTER } = options;
  return onProphetLeader(seriesOf(metric, { ...options, scope }), options);
}

/** The number of stores that miss heartbeats. The state `draining` alone does not tell. */
export function unreachableStores(options: Grouping = {}): string {
  const { scope = CLUSTER } = options;
  const serving = select('matrixkv_prophet_stores', scope, 'state=~"disconnected|down"');
  const draining = select(
    'matrixkv_prophet_store_liveness',
    scope,
    'state="draining",liveness!="up"',
  );
  return onProphetLeader(`sum without (state, liveness) (${serving} or ${draining})`, options);
}

/** The sum of a gauge. */
export function sum(metric: string, options: Grouping = {}): string {
  return `sum${by(options.by)} (${seriesOf(metric, options)})`;
}

/** The rate of a counter per second. */
export function rate(metric: string, options: Grouping = {}): string {
  return `sum${by(options.by)} (rate(${seriesOf(metric, options)}[$__rate_interval]))`;
}

/** The increase of a counter in the dashboard's time range. */
export function total(metric: string, options: Grouping = {}): string {
  return `round(sum${by(options.by)} (increase(${seriesOf(metric, options)}[$__range])))`;
}

export function quantile(histogram: string, options: Grouping & { readonly at: number }): string {
  const labels = options.by === undefined ? 'le' : `le, ${options.by}`;
  const buckets = rate(`${histogram}_bucket`, { ...options, by: labels });
  return `histogram_quantile(${options.at}, ${buckets})`;
}

export function mean(histogram: string, options: Grouping = {}): string {
  return `${rate(`${histogram}_sum`, options)} / ${rate(`${histogram}_count`, options)}`;
}

/** The sum of a gauge on each node, except those that are only members of Prophet. */
export function byDataNode(metric: string, where = ''): string {
  const hasStore = select('matrixkv_node_role', NODES, 'role="data"');
  return `${sum(metric, { where, by: 'instance' })} unless on (instance) ${hasStore} == 0`;
}

export function diskUsage(): string {
  const free = sum('matrixkv_node_disk_free_bytes', PER_NODE);
  return `1 - ${free} / ${sum('matrixkv_node_disk_capacity_bytes', PER_NODE)}`;
}

/** Without a cluster label, the scope also matches other programs that export the same name. */
export function onlyNodes(perInstance: string): string {
  return `${perInstance} and on (instance) ${select(ANY_NODE_METRIC, NODES)}`;
}

/** The `up` series of the cluster. Without a cluster label, a node is known by its metrics. */
export function nodeTargets(): string {
  const labeled = select('up', CLUSTER, 'matrixkv_cluster!=""');
  const seen = `last_over_time(${select(ANY_NODE_METRIC, CLUSTER)}[$__range])`;
  return `(${labeled} or ${select('up', CLUSTER)} and on (instance) ${seen})`;
}

interface Grouping {
  /** The matchers of the targets. The default is `NODES`, or `CLUSTER` for Prophet's gauges. */
  readonly scope?: string;
  /** Further matchers. */
  readonly where?: string;
  /** The labels to keep. */
  readonly by?: string;
}

function onProphetLeader(series: string, { scope = CLUSTER, by: labels }: Grouping): string {
  const isReady = select('matrixkv_prophet_view_ready', scope);
  return `max${by(labels)} (${series} and on (${NODE_LABELS}) (${isReady} == 1))`;
}

function seriesOf(metric: string, { scope = NODES, where = '' }: Grouping): string {
  return select(metric, scope, where);
}

function by(labels: string | undefined): string {
  return labels === undefined ? '' : ` by (${labels})`;
}

// Executes a plan sequentially. A step that is rejected or times out is reported in the log and as
// an event, and is retried with backoff. It does not block independent steps.

import { AssertionError, unreachable } from '../../lib/kernel/assert.ts';
import { messageOf } from '../../lib/kernel/error-text.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import type { DatabaseClient } from '../database/database-client.ts';
import type { KubeClient } from '../kube/kube-client.ts';
import { formatKey, keyOf } from '../kube/object-key.ts';
import type { ProcessPorts } from '../kube/process-ports.ts';
import {
  type Action,
  type AnyAction,
  EVENT_REASONS,
  needsLiveCheck,
  type RetentionAction,
} from '../model/actions.ts';
import type { World } from '../model/world.ts';
import { type Plan, plan } from '../plan/plan.ts';
import type { EventRecorder } from '../runtime/event-recorder.ts';
import { Attempts } from './attempts.ts';
import { runTlsAction } from './certificates.ts';
import { changeRetention } from './claim-retention.ts';
import type { ObjectWriter } from './object-writer.ts';
import { checkSafety, runAction } from './run-action.ts';

/**
 * The maximum backoff of a blocked action. It is short because the blocker may clear soon, but each
 * retry reads all objects from the API server.
 */
const BLOCKED_BACKOFF_MS_MAX = 20_000;

/** Pods refer to these by name, and would use a foreign object that has the name. */
const POD_DEPENDENCIES: ReadonlySet<string> = new Set(['ConfigMap', 'ServiceAccount']);

export interface ExecutorOptions extends ProcessPorts {
  readonly kube: KubeClient;
  readonly writer: ObjectWriter;
  readonly database: DatabaseClient;
  readonly events: Pick<EventRecorder, 'record'>;
  /**
   * Reads the cluster's current state, bypassing the informer caches. Returns undefined if the
   * cluster is being deleted.
   */
  readonly readLive: (cluster: MatrixKVCluster) => Promise<World | undefined>;
}

export class Executor {
  readonly #options: ExecutorOptions;
  readonly #attempts: Attempts;

  constructor(options: ExecutorOptions) {
    this.#options = options;
    this.#attempts = new Attempts(options);
  }

  /** Returns a message for each step that failed or is blocked. */
  async execute(
    { retention, apply, tls, actions }: Plan,
    world: World,
  ): Promise<readonly string[]> {
    const { cluster } = world;
    const obstacles = [...(await this.retain(retention, cluster))];
    let lacksDependency = false;
    for (const object of apply) {
      if (lacksDependency && object.kind === 'StatefulSet') continue;
      const what = `apply ${object.kind} ${object.metadata.name}`;
      const obstacle = await this.#attempt(cluster, what, () =>
        this.#options.writer.write(object, cluster),
      );
      lacksDependency ||= obstacle !== '' && POD_DEPENDENCIES.has(object.kind);
      obstacles.push(obstacle);
    }
    for (const action of tls) {
      const obstacle = await this.#attempt(cluster, describeAction(action), async () => {
        await runTlsAction(action, { ...this.#options, cluster });
        this.#report(action, cluster);
      });
      obstacles.push(obstacle);
    }
    for (const action of actions) {
      const what = describeAction(action);
      obstacles.push(await this.#attempt(cluster, what, () => this.#checkAndRun(action, world)));
    }
    return obstacles.filter((text) => text !== '');
  }

  /** Runs the PVC retention actions. Returns a message for each one that failed. */
  async retain(
    actions: readonly RetentionAction[],
    cluster: MatrixKVCluster,
  ): Promise<readonly string[]> {
    const obstacles: string[] = [];
    for (const action of actions) {
      const obstacle = await this.#attempt(cluster, describeAction(action), async () => {
        if (await changeRetention(action, cluster, this.#options.kube))
          this.#report(action, cluster);
      });
      if (obstacle !== '') obstacles.push(obstacle);
    }
    return obstacles;
  }

  forget(clusterKey: string): void {
    this.#attempts.forget(`${clusterKey}: `);
  }

  /**
   * Before it removes anything that may be in use, the executor reads the live objects, plans again
   * and checks with Prophet. Returns why the action was skipped, or '' if it ran.
   */
  async #checkAndRun(action: Action, world: World): Promise<string> {
    const { kube, database, readLive } = this.#options;
    let now = world;
    if (needsLiveCheck(action)) {
      const live = await readLive(world.cluster);
      if (live === undefined) return 'the cluster is being deleted';
      const isWanted = plan(live).actions.some((wanted) => isSameAction(wanted, action));
      if (!isWanted) return 'the cluster changed after the action was planned';
      const blocker = await checkSafety(action, live, database);
      if (blocker !== '') return blocker;
      now = live;
    }
    await runAction(action, now, { kube, database });
    this.#report(action, world.cluster);
    return '';
  }

  #report(action: AnyAction, cluster: MatrixKVCluster): void {
    const { observer, events } = this.#options;
    const message = describeAction(action);
    observer.metrics.count('matrixkv_operator_actions_total', 1, { action: action.type });
    observer.log.info({ cluster: formatKey(keyOf(cluster)), what: message }, 'Executed an action');
    const reason = EVENT_REASONS[action.type];
    if (reason === undefined) return;
    events.record({ about: cluster, type: 'Normal', reason, message });
  }

  /** Returns why the step failed or was blocked, or ''. `run` may resolve with such a reason. */
  async #attempt(
    cluster: MatrixKVCluster,
    what: string,
    run: () => Promise<string> | Promise<void>,
  ): Promise<string> {
    const id = `${formatKey(keyOf(cluster))}: ${what}`;
    const before = this.#attempts.errorInBackoff(id);
    if (before !== undefined) return before;
    try {
      const blocker = (await run()) ?? '';
      if (blocker === '') this.#attempts.succeeded(id);
      else this.#attempts.failed(id, blocker, BLOCKED_BACKOFF_MS_MAX);
      return blocker;
    } catch (error) {
      // A failed assertion is a bug in the operator and must propagate.
      if (error instanceof AssertionError) throw error;
      const text = `Cannot ${what}: ${messageOf(error)}`;
      this.#attempts.failed(id, text);
      const { observer, events } = this.#options;
      observer.log.warn({ cluster: formatKey(keyOf(cluster)), error }, text);
      events.record({ about: cluster, type: 'Warning', reason: 'Failed', message: text });
      return text;
    }
  }
}

function describeAction(action: AnyAction): string {
  switch (action.type) {
    case 'remake-pod':
      return `recreate pod ${action.pod.metadata.name}: ${action.reason}`;
    case 'restart-pod':
      return `restart pod ${action.pod.metadata.name}: ${action.reason}`;
    case 'replace-volume':
    case 'replace-member-volume':
      return `replace the volume of pod ${action.pod.metadata.name}: ${action.reason}`;
    case 'move-volume':
      return `move the data of pod ${action.pod.metadata.name}: ${action.reason}`;
    case 'fit-claim':
      return `set PVC ${action.claim.metadata.name} to size ${action.size} and cluster ID ${action.clusterId}`;
    case 'delete-claim':
      return `delete PVC ${action.claim.metadata.name}: ${action.reason}`;
    case 'recreate-claim':
      return `recreate PVC ${action.claim.metadata.name}: it was never bound, and the resource asks for other storage`;
    case 'retain-claims':
      return `make StatefulSet ${action.set.metadata.name} retain its PVCs`;
    case 'own-claim':
      return `mark PVC ${action.claim.metadata.name} for deletion with the cluster`;
    case 'disown-claim':
      return `remove owner references from PVC ${action.claim.metadata.name}`;
    case 'annotate-claim':
      return `set ${Object.keys(action.annotations).join(' and ')} on PVC ${action.claim.metadata.name}`;
    case 'add-member':
      return `add Prophet member ${action.pod}`;
    case 'remove-member':
      return `remove Prophet member ${action.memberId} (${action.pod})`;
    case 'replace-member':
      return `replace Prophet member ${action.memberId} (${action.pod}): ${action.reason}`;
    case 'unprotect':
      return 'let nodes without authentication serve clients, as spec.tls.mode asks';
    case 'drain':
      return `drain store ${action.storeId} (${action.pod})`;
    case 'cancel-drain':
      return `cancel the drain of store ${action.storeId} (${action.pod})`;
    case 'create-authority':
      return `create a certificate authority: ${action.reason}`;
    case 'issue-certificate':
      return `issue the ${action.holder} certificate`;
    case 'copy-certificate':
      return `publish the ${action.holder} certificate from cert-manager`;
    case 'delete-object':
      return `delete ${action.object.kind} ${action.object.metadata.name}`;
    default:
      return unreachable(action);
  }
}

function isSameAction(a: Action, b: Action): boolean {
  return a.type === b.type && targetsOf(a) === targetsOf(b);
}

/** The uids of the objects that an action deletes, and the member that it changes. */
function targetsOf(action: Action): string {
  const pod = 'pod' in action ? action.pod : '';
  const memberId = 'memberId' in action ? action.memberId : undefined;
  const claim = 'claim' in action ? action.claim : undefined;
  return `${typeof pod === 'string' ? pod : pod.metadata.uid}/${claim?.metadata.uid}/${memberId}`;
}

// An actor that lets the shard of its one key merge again and again. It puts the key as soon as the
// freeze is in a log, and then reads it on every node. The key is below those of the workload.

import { utf8, view } from '../../../src/lib/kernel/bytes.ts';
import { sleep } from '../../../src/lib/kernel/clock.ts';
import type { Action, Result } from '../../../src/lib/verify/history.ts';
import { maintenanceTypeOf } from '../../../src/node/features/kv/state/resizing/maintenance-commands.ts';
import { isRejection } from '../clients/rejections.ts';
import { kindOfRecord } from '../faults/record-kinds.ts';
import { dataOf } from '../invariants/stored-machine.ts';
import type { ActorContext, CreateActor } from '../simulation.ts';
import { callNode, pick } from '../watches/node-calls.ts';

const KEY = 'a';
const SPLIT_KEY = utf8('b');
const CALL_MS = 2_000;
const RETRY_MS = 100;

/** The shard keeps the key for `keptMs`, during which Prophet may move it to other stores. */
export function raceMerges({ keptMs }: { readonly keptMs: number }): CreateActor {
  return (context) => {
    const { world, clock, scheduler } = context;
    let freeze = new AbortController();
    world.watchWrites((operation) => {
      if (operation.type !== 'put' || kindOfRecord(operation.key) !== 'log') return;
      if (maintenanceTypeOf(dataOf({ record: operation.value })) === 'freeze') freeze.abort();
    });
    let isLeaving = false;
    let isDone = false;
    const put = () => access(context, { type: 'put', value: `at ${scheduler.now()}` });
    const getEverywhere = () =>
      Promise.all(world.targets().map(({ name }) => access(context, { type: 'get' }, name)));
    const run = async (): Promise<void> => {
      while (!isLeaving && !(await put())) await sleep(clock, RETRY_MS);
      while (!isLeaving) {
        await split(context);
        await sleep(clock, keptMs);
        await put();
        // Every node caches the route to the shard.
        await getEverywhere();
        freeze = new AbortController();
        await access(context, { type: 'delete' });
        await sleep(clock, CALL_MS, freeze.signal);
        await put();
        await getEverywhere();
      }
      isDone = true;
    };
    return {
      start: () => void run().catch((error: unknown) => scheduler.fail(error)),
      leave: () => {
        isLeaving = true;
      },
      isDone: () => isDone,
    };
  };
}

/** The run must not kill the nodes, because the call would never return. */
async function split({ world, random }: ActorContext): Promise<void> {
  const endpoint = pick(random, world.targets()).endpoint();
  try {
    await endpoint?.admin?.split(SPLIT_KEY, { deadline: endpoint.clock.now() + CALL_MS });
  } catch (error) {
    if (!isRejection(error)) throw error;
  }
}

/** Records the call in the history, and returns whether it has succeeded. */
async function access(context: ActorContext, action: Action, node?: string): Promise<boolean> {
  const { history } = context;
  const key = utf8(KEY);
  // Each call is a process of its own, with a number that no client has.
  const id = history.begin({ process: -history.mark().position, key: KEY, action });
  const response = await callNode(
    context,
    async (kv, call): Promise<Result> => {
      if (action.type === 'get') {
        const got = await kv.get(key, call);
        if (!got.found) return { type: 'absent' };
        return { type: 'found', value: view(got.value).toString(), version: got.version };
      }
      const { applied, existed, version } = await (action.type === 'put'
        ? kv.put({ key, value: utf8(action.value) }, call)
        : kv.delete({ key }, call));
      return { type: 'written', applied, existed, version };
    },
    { node, timeoutMs: CALL_MS },
  );
  history.end(id, response);
  return response.type === 'ok';
}

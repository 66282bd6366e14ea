// Loaded into a node with `--import`. It records the clients' commands that each keyspace applies,
// in the directory ETCD_COMMANDS. etcd's validation replays them to learn which events a watch must
// get. It cannot read them from the Raft log, because that is truncated.

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '../../../../src/lib/kernel/assert.ts';
import { toHex, view } from '../../../../src/lib/kernel/bytes.ts';
import type { EntryId } from '../../../../src/lib/kernel/ids.ts';
import { KeyspaceOutcome } from '../../../../src/lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import {
  type Action,
  decodeKeyspaceCommand,
  SESSION_FAILURES,
} from '../../../../src/node/features/etcd/state/commands.ts';
import { KeyspaceMachine } from '../../../../src/node/features/etcd/state/keyspace-machine.ts';

const DIRECTORY = must(process.env['ETCD_COMMANDS'], 'ETCD_COMMANDS is set');
const NOT_ADMITTED: readonly string[] = Object.values(SESSION_FAILURES);

const { apply } = KeyspaceMachine.prototype;
/** The commands of one entry have the same object as their id. */
const counts = new WeakMap<EntryId, number>();

KeyspaceMachine.prototype.apply = function* recorded(this: KeyspaceMachine, id, bytes, batch) {
  const offset = counts.get(id) ?? 0;
  counts.set(id, offset + 1);
  const outcome = yield* apply.call(this, id, bytes, batch);
  const { session, action } = must(decodeKeyspaceCommand(bytes), 'The command is valid');
  const request = requestOf(action);
  if (request === undefined || NOT_ADMITTED.includes(KeyspaceOutcome.decode(outcome).failure))
    return outcome;
  const { clientId, sequence } = must(session, "A client's command has a session");
  const line = JSON.stringify({
    index: id.index,
    offset,
    session: `${toHex(clientId)}/${sequence}`,
    outcome: view(outcome).toString('base64'),
    ...request,
  });
  // The write is synchronous, so that a kill cannot lose a command that has had an effect.
  appendFileSync(join(DIRECTORY, `${this.state.id}-${process.pid}.jsonl`), `${line}\n`);
  return outcome;
};

/** Undefined for the commands that etcd's model does not have. */
function requestOf({ case: type, value }: Action): object | undefined {
  if (type === 'txn') return { txn: view(value).toString('base64') };
  if (type === 'compact') return { compact: value };
  if (type === 'grant') return { grant: String(value.id) };
  return type === 'revoke' ? { revoke: String(value) } : undefined;
}

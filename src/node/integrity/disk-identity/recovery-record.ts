// Records the decision made when this directory's cluster was recovered from a lost quorum (ADR
// 0017). Prophet reads it to learn of the recovery, and administrators can inspect it later. It is
// never deleted.

import { ByteWriter } from '../../../lib/kernel/byte-codec.ts';
import { invalid } from '../../../lib/kernel/errors.ts';
import { checksummedRecord, readRecord } from '../../core/storage/checksum.ts';
import type { Engine, WriteOperation } from '../../core/storage/engine.ts';
import { recoveryKey } from '../../core/storage/keys.ts';
import type { RecoveryDecision } from '../../prophet/protocol.ts';
import { readDecision, writeDecision } from '../../prophet/state/commands.ts';

export interface RecoveryRecord {
  readonly decision: RecoveryDecision;
  /** The cluster id before the recovery. */
  readonly before: string;
  /** The text of the recovery plan. */
  readonly summary: string;
}

const RECORD_VERSION = 1;

/** Undefined when the cluster was never recovered. Throws CorruptRecordError. */
export function readRecovery(engine: Pick<Engine, 'get'>): RecoveryRecord | undefined {
  const key = recoveryKey();
  const bytes = engine.get(key);
  if (bytes === undefined) return undefined;
  return readRecord(key, bytes, (reader) => ({
    decision: readDecision(reader),
    before: reader.text(),
    summary: reader.text(),
  }));
}

/**
 * Prophet members are identified by their position in the configured list. After a recovery that
 * recreated the group, an old list would therefore name the wrong members, until the membership
 * changes. Throws INVALID_ARGUMENT for such a list.
 */
export function checkProphetMembers(
  engine: Pick<Engine, 'get'>,
  node: {
    readonly name: string;
    readonly isJoining?: boolean;
    readonly prophetMembers: readonly { readonly name: string }[];
  },
): void {
  const members = readRecovery(engine)?.decision.prophetMembers ?? [];
  // A joining node may have missed a membership change, and learns of it from its peers.
  if (node.isJoining === true && !members.some(({ name }) => name === node.name)) return;
  const configured = node.prophetMembers;
  const [known, given] = [members, configured].map((list) => list.map(({ name }) => name).sort());
  if (members.length === 0 || String(known) === String(given)) return;
  const text =
    `Since the cluster was recovered, Prophet's members are ${known}, not ${given}: ` +
    'list exactly these members in --initial-prophet on all nodes';
  throw invalid(text);
}

export function putRecovery({ decision, before, summary }: RecoveryRecord): WriteOperation {
  const key = recoveryKey();
  const writer = new ByteWriter(512);
  writeDecision(writer, decision);
  return {
    type: 'put',
    key,
    value: checksummedRecord(RECORD_VERSION, key, writer.text(before).text(summary).finish()),
  };
}

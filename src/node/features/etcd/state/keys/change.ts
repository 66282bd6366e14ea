// One put or delete of a key, as a row of the index. Its value stays on disk.

import type { Position } from '../positions.ts';
import { KeyTable } from './key-table.ts';
import { RowTable } from './row-table.ts';

export interface NewChange extends Position {
  readonly key: string;
  readonly createRevision: number;
  /** 0 for a tombstone. */
  readonly version: number;
  readonly lease: bigint;
  readonly valueBytes: number;
}

/** The offsets in a row. */
const [REVISION, CREATE_REVISION, VERSION, LEASE] = [0, 8, 16, 24];
const [SUB_REVISION, VALUE_BYTES, KEY, PREVIOUS, ROW_BYTES] = [32, 36, 40, 44, 48];
const NONE = 0xffff_ffff;

export class Tables {
  readonly changes = new RowTable(ROW_BYTES);
  readonly keys = new KeyTable();
}

/** A view of a row. It must not be used after a trim has passed the change's successor. */
export class Change implements NewChange {
  readonly id: number;
  readonly #tables: Tables;

  constructor(tables: Tables, id: number) {
    this.#tables = tables;
    this.id = id;
  }

  /** Adds a row as the newest change of its key. Without `previous`, it adds the key too. */
  static add(tables: Tables, fields: NewChange, previous: Change | undefined): Change {
    const { changes, keys } = tables;
    const id = changes.add();
    const keyId = previous?.keyId ?? keys.add(fields.key);
    changes.setFloat64(id, REVISION, fields.revision);
    changes.setFloat64(id, CREATE_REVISION, fields.createRevision);
    changes.setFloat64(id, VERSION, fields.version);
    changes.setInt64(id, LEASE, fields.lease);
    changes.setUint32(id, SUB_REVISION, fields.subRevision);
    changes.setUint32(id, VALUE_BYTES, fields.valueBytes);
    changes.setUint32(id, KEY, keyId);
    changes.setUint32(id, PREVIOUS, previous?.id ?? NONE);
    keys.setNewest(keyId, id);
    return new Change(tables, id);
  }

  get revision(): number {
    return this.#tables.changes.float64(this.id, REVISION);
  }

  get subRevision(): number {
    return this.#tables.changes.uint32(this.id, SUB_REVISION);
  }

  get createRevision(): number {
    return this.#tables.changes.float64(this.id, CREATE_REVISION);
  }

  get version(): number {
    return this.#tables.changes.float64(this.id, VERSION);
  }

  get lease(): bigint {
    return this.#tables.changes.int64(this.id, LEASE);
  }

  get valueBytes(): number {
    return this.#tables.changes.uint32(this.id, VALUE_BYTES);
  }

  /** The same for all changes of a key. */
  get keyId(): number {
    return this.#tables.changes.uint32(this.id, KEY);
  }

  /** Allocates a string on every access. */
  get key(): string {
    return this.#tables.keys.textOf(this.keyId);
  }

  get keyView(): Uint8Array {
    return this.#tables.keys.bytesOf(this.keyId);
  }

  get keyBytes(): number {
    return this.#tables.keys.lengthOf(this.keyId);
  }

  get previous(): Change | undefined {
    const id = this.#tables.changes.uint32(this.id, PREVIOUS);
    return id === NONE ? undefined : new Change(this.#tables, id);
  }

  /** Frees the row of the previous change, which must have no predecessor itself. */
  removePrevious(): void {
    const { changes } = this.#tables;
    const id = changes.uint32(this.id, PREVIOUS);
    if (id !== NONE) changes.remove(id);
    changes.setUint32(this.id, PREVIOUS, NONE);
  }
}

export function liveOrNone(change: Change | undefined): Change | undefined {
  return change?.version === 0 ? undefined : change;
}

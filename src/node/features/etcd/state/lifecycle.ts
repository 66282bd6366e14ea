// The phases of a keyspace, and the commands that create, load, replace and delete its content.
//
//   UNSPECIFIED (vacant) ─create─► OPEN ─delete─► DELETING ─purge─► UNSPECIFIED
//     ├─create─► LOADING ─open─► OPEN
//     │            └─discard─► DELETING
//     └─retire─► never holds a keyspace again (ADR 0072). A DELETING shard can retire too.
//
// An open keyspace can have a spare content, which clients do not see (ADR 0073):
//
//   none ─replace─► loading ─open (a swap), discard or delete─► purging ─purgeSpare─► none

import type { Epoch } from '../../../../lib/api/keyspace/change-service.ts';
import { assert, must } from '../../../../lib/kernel/assert.ts';
import { EMPTY } from '../../../../lib/kernel/bytes.ts';
import type { Steps } from '../../../../lib/kernel/steps.ts';
import {
  type KeyspaceAmendment,
  KeyspaceAuth,
  KeyspaceEpochs,
  type KeyspaceInheritance,
  type KeyspaceLease,
  type KeyspaceLoad,
  KeyspacePhase,
  type KeyspaceReplace,
  KeyspaceRestores,
  type KeyspaceSettings,
  type KeyspaceSpare,
  KeyspaceState,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import type { StateReader } from '../../../core/shard/model/state-machine.ts';
import { openRecord } from '../../../core/storage/checksum.ts';
import { etcdError } from '../etcd-error.ts';
import { AuthState } from './auth/auth-state.ts';
import { withInherited } from './auth/change-auth.ts';
import { Content } from './content.ts';
import { withEpoch } from './epochs.ts';
import type { Records } from './records.ts';

/** Whether the shard holds no keyspace, or only the rest of a deleted one. */
export function isGone({ phase }: KeyspaceState): boolean {
  return phase === KeyspacePhase.UNSPECIFIED || phase === KeyspacePhase.DELETING;
}

export class Lifecycle {
  readonly records: Records;
  state: KeyspaceState;
  content: Content;
  /** Defined exactly while `state.spare` is. */
  spare: Content | undefined;
  auth = AuthState.NONE;
  epochs: Epoch[] = [];
  restores: string[] = [];

  /** The contents are empty until `load`. */
  constructor(records: Records, state = KeyspaceState.decode(EMPTY)) {
    this.records = records;
    this.state = state;
    this.content = new Content(records.of(state.generation));
    this.spare = state.spare && new Content(records.of(state.spare.generation));
  }

  async load(reader: StateReader): Promise<void> {
    const { state, content, spare } = this;
    const read = (key: Uint8Array): Uint8Array => {
      const record = reader.get(key);
      return record === undefined ? EMPTY : openRecord(key, record).payload;
    };
    const auth = read(this.records.authKey());
    if (auth.length > 0) this.auth = new AuthState(auth);
    this.epochs = KeyspaceEpochs.decode(read(this.records.epochsKey())).epochs;
    this.restores = KeyspaceRestores.decode(read(this.records.restoresKey())).ids;
    await content.load(reader, state);
    if (state.spare !== undefined) await spare?.load(reader, state.spare);
  }

  setAuth(auth: AuthState): void {
    if (auth.tag === this.auth.tag) return;
    this.auth = auth;
    if (auth.tag === 0) this.records.delete(this.records.authKey());
    else this.records.put(this.records.authKey(), auth.bytes);
  }

  /** The next revision belongs to this epoch. Only `isAllowed` lets a keyspace record its first. */
  enterEpoch(id: string, isAllowed: boolean): void {
    const last = this.epochs.at(-1);
    if (last === undefined ? !isAllowed : last.id === id) return;
    this.epochs = withEpoch(this.epochs, { id, revision: this.state.revision + 1 });
    this.records.put(this.records.epochsKey(), KeyspaceEpochs.encode({ epochs: this.epochs }));
  }

  /** Throws EtcdError unless the keyspace is closed, and loading from this source. */
  requireLoading(source: string): void {
    if (this.state.phase !== KeyspacePhase.LOADING || source !== this.state.source)
      throw etcdError('keyspaceNotLoading');
  }

  /**
   * Skips the revisions that lost writes may have used. A client that knows an earlier one then
   * gets "compacted" and lists again (etcd#16028). It skips two, because a client that knows
   * revision N watches from N + 1, which must be compacted too.
   */
  restartAbove({ revision, id }: Pick<KeyspaceState, 'revision' | 'id'>): void {
    const { state } = this;
    state.revision = Math.max(state.revision, revision) + 2;
    state.compacted = state.revision;
    // Keeps restored keys below `trimmed`, so that a restart does not load them as watch events.
    if (state.phase === KeyspacePhase.LOADING) state.trimmed = state.compacted;
    state.id = id;
  }

  create(wanted: KeyspaceState): void {
    const { id, source, quotaBytes, retentionMs, maxRequestBytes, maxTxnOps, revision } = wanted;
    const old = this.state;
    if (old.isRetired) throw etcdError('keyspaceNotFound');
    if (old.phase === KeyspacePhase.DELETING) throw etcdError('keyspaceDeleting');
    if (old.phase !== KeyspacePhase.UNSPECIFIED) {
      if (source === '' || source !== old.source) throw etcdError('keyspaceExists');
      return;
    }
    assert(this.content.isEmpty, 'A new keyspace must not inherit keys or leases');
    const phase = source === '' ? KeyspacePhase.OPEN : KeyspacePhase.LOADING;
    this.state = { ...old, phase, id, source, quotaBytes, retentionMs, maxRequestBytes, maxTxnOps };
    if (old.revision === 0 && revision === 0 && source === '') this.state.revision = 1;
    else this.restartAbove({ revision, id });
    this.state.trimmed = this.state.compacted;
    this.setAuth(new AuthState(KeyspaceAuth.encode({ policyRevision: wanted.policyRevision })));
  }

  /** `now` is the time on the shard's clock, as in `open`. */
  configure(settings: KeyspaceSettings, now: number): void {
    const { state } = this;
    // Otherwise all leases that became overdue meanwhile would expire at once.
    if (state.readOnly && settings.readOnly === false) state.openedAt = now;
    state.readOnly = settings.readOnly ?? state.readOnly;
    state.quotaBytes = settings.quotaBytes ?? state.quotaBytes;
    state.retentionMs = settings.retentionMs ?? state.retentionMs;
    state.maxRequestBytes = settings.maxRequestBytes ?? state.maxRequestBytes;
    state.maxTxnOps = settings.maxTxnOps ?? state.maxTxnOps;
  }

  inherit({ source, restores, clientAuthorities, readOnly, owner }: KeyspaceInheritance): void {
    const isLoading = this.state.phase === KeyspacePhase.LOADING && source === this.state.source;
    if (isLoading) {
      this.setAuth(withInherited(this.auth, { clientAuthorities, owner }));
      this.state.readOnly = readOnly;
    }
    if (isLoading || this.#replacementFrom(source) !== undefined) this.#setRestores(restores);
  }

  *import(load: KeyspaceLoad): Steps<void> {
    const replacement = this.#replacementFrom(load.source);
    if (replacement !== undefined)
      return yield* this.#fittingSpare(replacement).import(load, replacement);
    this.requireLoading(load.source);
    yield* this.content.import(load, this.state);
  }

  *amend(amendment: KeyspaceAmendment): Steps<void> {
    const { state } = this;
    const { source, sequence, revision } = amendment;
    this.requireLoading(source);
    // A request that has timed out can arrive after its successors, and must not undo them.
    if (sequence <= state.amended) return;
    if (sequence > state.amended + 1) throw etcdError('amendmentLost');
    state.amended = sequence;
    if (revision >= state.revision) this.restartAbove({ revision, id: state.id });
    yield* this.content.amend(amendment, state);
  }

  /** Returns true if the keyspace has switched to a replacement. */
  open(source: string, now: number): boolean {
    const { state } = this;
    const replacement = this.#replacementFrom(source);
    if (replacement !== undefined) this.#switchTo(replacement, now);
    else if (state.phase !== KeyspacePhase.OPEN) {
      this.requireLoading(source);
      this.state = { ...state, phase: KeyspacePhase.OPEN, openedAt: now };
    } else if (source !== state.source || this.#wasDiscarded(source))
      throw etcdError('keyspaceNotLoading');
    return replacement !== undefined;
  }

  discard(source: string): void {
    if (this.#replacementFrom(source) !== undefined) this.discardReplacement();
    else if (!isGone(this.state) && !this.#wasDiscarded(source)) {
      this.requireLoading(source);
      this.beginDeletion();
    }
  }

  beginDeletion(): void {
    if (this.state.phase === KeyspacePhase.UNSPECIFIED) throw etcdError('keyspaceNotFound');
    this.state.phase = KeyspacePhase.DELETING;
    this.setAuth(AuthState.NONE);
    this.#setRestores([]);
    this.discardReplacement();
  }

  /** Does nothing if a keyspace was created since `revision`, because that raises the revision. */
  retire(revision: number): void {
    const { state } = this;
    state.isRetired ||= isGone(state) && state.revision === revision;
  }

  *purge(leases: readonly KeyspaceLease[], isSliced: boolean): Steps<void> {
    const { state, content } = this;
    if (state.phase !== KeyspacePhase.DELETING) return;
    yield* content.purge(leases, state, isSliced);
    if (!content.isEmpty || this.spare !== undefined) return;
    const { revision, generation, lastGeneration, isRetired } = state;
    this.state = {
      ...KeyspaceState.decode(EMPTY),
      revision,
      generation,
      lastGeneration,
      isRetired,
    };
  }

  #setRestores(ids: string[]): void {
    const key = this.records.restoresKey();
    if (ids.length > 0) this.records.put(key, KeyspaceRestores.encode({ ids }));
    else if (this.restores.length > 0) this.records.delete(key);
    this.restores = ids;
  }

  // ---- the spare content -----------------------------------------------------------------------

  /** Starts or resumes a replacement. Discards any other spare, and throws `keyspacePurging`. */
  replace({ source, revision, settings }: KeyspaceReplace): void {
    const { state } = this;
    if (source === '') throw etcdError('badCommand');
    const resumed = this.#replacementFrom(source);
    if (resumed !== undefined) {
      state.spare = { ...resumed, settings };
      return;
    }
    if (state.spare !== undefined) {
      this.discardReplacement();
      throw etcdError('keyspacePurging');
    }
    assert(this.spare === undefined, 'The spare content must end with its state');
    state.lastGeneration += 1;
    const generation = state.lastGeneration;
    // As in an import, the keys stay below `trimmed`.
    const above = revision + 2;
    const progress = { revision: above, trimmed: above, trimmedChanges: 0, loaded: 0 };
    state.spare = { source, settings, generation, ...progress };
    this.spare = new Content(this.records.of(generation));
  }

  discardReplacement(): void {
    const { spare } = this.state;
    if (spare === undefined || spare.source === '') return;
    this.state.discardedSource = spare.source;
    this.state.spare = { ...spare, source: '', settings: undefined };
  }

  *purgeSpare(leases: readonly KeyspaceLease[], isSliced: boolean): Steps<void> {
    const { state, spare } = this;
    if (spare === undefined || state.spare?.source !== '') return;
    yield* spare.purge(leases, state.spare, isSliced);
    this.content.revisions.deletedBytes += spare.revisions.deletedBytes;
    spare.revisions.deletedBytes = 0;
    if (spare.isEmpty) [state.spare, this.spare] = [undefined, undefined];
  }

  #replacementFrom(source: string): KeyspaceSpare | undefined {
    const { spare } = this.state;
    return source !== '' && spare?.source === source ? spare : undefined;
  }

  #wasDiscarded(source: string): boolean {
    return source !== '' && source === this.state.discardedSource;
  }

  /** Throws EtcdError if the replacement exceeds the limits that it would have. */
  #fittingSpare({ settings }: KeyspaceSpare): Content {
    const spare = must(this.spare, 'A replacement must have a content');
    const quotaBytes = settings?.quotaBytes ?? this.state.quotaBytes;
    const { quota, index } = spare.sharesOf(spare.revisions.stored, quotaBytes);
    if (quota > 1 || index > 1) throw etcdError('replacementTooLarge');
    return spare;
  }

  #switchTo(next: KeyspaceSpare, now: number): void {
    const { state } = this;
    [this.content, this.spare] = [this.#fittingSpare(next), this.content];
    const { generation, revision, trimmed, trimmedChanges, loaded } = state;
    const replaced = { generation, revision, trimmed, trimmedChanges, loaded };
    state.spare = { ...replaced, source: '', settings: undefined };
    [state.generation, state.source, state.loaded] = [next.generation, next.source, next.loaded];
    state.discardedSource = '';
    this.restartAbove({ revision: next.revision, id: state.id });
    // Ends the watches and the paged reads of the old content.
    [state.trimmed, state.trimmedChanges] = [state.compacted, 0];
    state.openedAt = now;
    if (next.settings !== undefined) this.configure(next.settings, now);
  }
}

// Creates, changes, deletes, reads and loads keyspaces for administrators.

import { checkKeyspaceName } from '../../../../lib/api/keyspace/keyspace-name.ts';
import {
  DEFAULT_KEYSPACE_SETTINGS,
  type KeyspaceLease,
  type KeyspacePage,
  type KeyspaceService,
  type KeyspaceStatus,
  type KeyspaceSurvey,
  type ReadLimit,
} from '../../../../lib/api/keyspace/keyspace-service.ts';
import { raisedLimitsOf } from '../../../../lib/api/keyspace/request-limits.ts';
import { joinRestores } from '../../../../lib/api/keyspace/restore-ids.ts';
import type { PolicyService } from '../../../../lib/auth/policy-service.ts';
import type { WaitLimit } from '../../../../lib/kernel/budget.ts';
import { EMPTY, view } from '../../../../lib/kernel/bytes.ts';
import { sleep } from '../../../../lib/kernel/clock.ts';
import {
  INHERITANCE_VERSION,
  OWNER_VERSION,
  PROMPT_DROP_VERSION,
} from '../../../../lib/kernel/cluster/cluster-version.ts';
import { type ErrorCode, hasCode, invalid, MatrixError } from '../../../../lib/kernel/errors.ts';
import { generateBytes, type Random } from '../../../../lib/kernel/random.ts';
import {
  type KeyspaceAuthSettings,
  type KeyspaceInheritance,
  KeyspaceState,
} from '../../../../lib/wire/gen/matrixkv/v1/keyspace_pb.ts';
import {
  type GatedFeature,
  requireVersion,
  type VersionGateOptions,
} from '../../../core/routing/version-gate.ts';
import { EtcdError, etcdError, type Failure, failureOf, ignoreNotFound } from '../etcd-error.ts';
import { START_MAX } from '../etcd-limits.ts';
import type { AuthState } from '../state/auth/auth-state.ts';
import { enabledAuth } from '../state/auth/change-auth.ts';
import type { Action } from '../state/commands.ts';
import { after } from '../state/positions.ts';
import {
  authSettingsOf,
  checkContent,
  checkSettings,
  checkSource,
  decodeUsers,
  inheritanceOf,
  isWithin,
  ownerSettingsOf,
  storedSettingsOf,
} from './admin-checks.ts';
import { AuthChanges } from './auth-changes.ts';
import { clusterIdentity } from './auth-copies.ts';
import type { KeyspaceContext, KeyspaceRouter } from './keyspace-router.ts';
import type { KeyspaceShards } from './keyspace-shards.ts';
import { statusOf } from './keyspace-status.ts';
import { EVERY_KEY, rangeRequest } from './ranges.ts';
import { clockFloor, type RevisionFloorOptions, revisionFloor } from './revision-floor.ts';
import { revokePermissions } from './revoke-permissions.ts';
import { surveyKeyspaces } from './survey.ts';

export interface KeyspaceAdminOptions extends VersionGateOptions, RevisionFloorOptions {
  /** Real randomness, because the ids of keyspaces must not repeat. */
  readonly random: Random;
  readonly router: KeyspaceRouter;
  readonly shards: KeyspaceShards;
  readonly policyAdmin: PolicyService;
}

type RequestOf<Method extends keyof KeyspaceService> = Parameters<KeyspaceService[Method]>[0];

const CODES: Partial<Record<Failure, ErrorCode>> = {
  keyspaceNotFound: 'NOT_FOUND',
  compacted: 'HISTORY_GONE',
  badCommand: 'INVALID_ARGUMENT',
  keyspacePurging: 'UNAVAILABLE',
};
const INHERITANCE: GatedFeature = {
  subject: 'Restoring client authorities, an owner or the read-only mode',
  version: INHERITANCE_VERSION,
};
const OWNER: GatedFeature = { subject: 'The owner of a keyspace', version: OWNER_VERSION };
const DELETION_POLL_MS = 50;
/** Longer than a failover. */
const SURVEY_PATIENCE_MS = 4000;
const PURGE_POLL_MS = 200;

export class KeyspaceAdmin implements KeyspaceService {
  readonly #options: KeyspaceAdminOptions;
  readonly #auth: AuthChanges;

  constructor(options: KeyspaceAdminOptions) {
    this.#options = options;
    this.#auth = new AuthChanges(options);
  }

  async list(limit: WaitLimit): Promise<readonly KeyspaceStatus[]> {
    const { keyspaces, unavailable } = await this.#survey(limit, Number.POSITIVE_INFINITY);
    const [first] = unavailable;
    if (first === undefined) return keyspaces;
    throw new MatrixError('UNAVAILABLE', `Keyspace ${first.name} is unavailable: ${first.reason}`);
  }

  survey(limit: WaitLimit): Promise<KeyspaceSurvey> {
    return this.#survey(limit, SURVEY_PATIENCE_MS);
  }

  status(name: string, limit: ReadLimit): Promise<KeyspaceStatus> {
    return this.#run(name, limit, async (context) => {
      const { identity } = context;
      // Only an open keyspace can confirm an identity.
      const status = await this.#find({ ...context, identity: undefined });
      if (status === undefined) throw etcdError('keyspaceNotFound', name);
      if (identity && status.phase === 'open')
        await this.#options.router.auth.confirm(name, identity);
      return status;
    });
  }

  async create(request: RequestOf<'create'>, limit: WaitLimit): Promise<KeyspaceStatus> {
    const { clock, router, random, shards } = this.#options;
    const { name, from: { source, revision } = { source: '', revision: 0 } } = request;
    const { quotaBytes = DEFAULT_KEYSPACE_SETTINGS.quotaBytes } = checkSettings(request);
    const { retentionMs = DEFAULT_KEYSPACE_SETTINGS.retentionMs } = request;
    if (request.from !== undefined) checkSource(source);
    if (!isWithin(revision, 0, START_MAX)) throw invalid('The revision is out of range');
    const id = view(generateBytes(random, 8)).readBigUInt64BE();
    const settings = { quotaBytes, retentionMs, ...raisedLimitsOf(request) };
    const state = { ...KeyspaceState.decode(EMPTY), id, source, ...settings };
    const inheritance = { source, ...inheritanceOf(request) };
    const ownership = source === '' ? ownerSettingsOf(request) : undefined;
    const lowest = ownership === undefined ? revision : clockFloor(clock);
    if (ownerSettingsOf(request) !== undefined)
      await requireVersion(this.#options, OWNER, limit.deadline);
    if (isEssential(inheritance)) await requireVersion(this.#options, INHERITANCE, limit.deadline);
    if (request.replace === true && (await this.#replace(request, limit)))
      return await this.#inherit(
        await this.#statusAfter('changed', name, limit),
        inheritance,
        limit,
      );
    await this.#run(name, limit, async (context) => {
      // A vacant shard may be dropped between the two steps.
      for (let isCreated = false; !isCreated;) {
        await shards.create(context);
        // Fail early if the keyspace exists, because the floor waits for the first native shard.
        if (source === '' && (await this.#find(context))?.phase === 'open')
          throw etcdError('keyspaceExists', name);
        const floor = await revisionFloor(this.#options, context);
        const value = { ...state, revision: Math.max(lowest, floor) };
        const created = router.command({ case: 'create', value }, context);
        isCreated = (await created.catch(ignoreNotFound)) !== undefined;
      }
    });
    await this.#configureAuth(name, ownership, limit);
    return await this.#inherit(await this.#statusAfter('created', name, limit), inheritance, limit);
  }

  async configure(request: RequestOf<'configure'>, limit: WaitLimit): Promise<KeyspaceStatus> {
    const value = storedSettingsOf(checkSettings(request));
    const [ownership, auth] = [ownerSettingsOf(request), authSettingsOf(request)];
    if (ownership !== undefined) await requireVersion(this.#options, OWNER, limit.deadline);
    await this.#command(request.name, { case: 'configure', value }, limit);
    await this.#configureAuth(request.name, ownership, limit);
    await this.#configureAuth(request.name, auth, limit);
    return await this.#statusAfter('changed', request.name, limit);
  }

  /** Revokes first, so that an interruption leaves no permission without its keyspace. */
  async delete(name: string, limit: WaitLimit): Promise<void> {
    // A keyspace without a quorum must keep its permissions, because a restore may follow.
    await this.#run(name, limit, (context) => this.#find(context));
    const hadPermissions = await revokePermissions(
      this.#options.policyAdmin,
      contextOf(name, limit),
    );
    try {
      await this.#delete(name, limit);
    } catch (error) {
      if (!hadPermissions || !(error instanceof MatrixError)) throw error;
      // Only its permissions are left of a keyspace that was given up.
      if (error.code === 'NOT_FOUND') return;
      const text = `The permissions for keyspace ${name} are removed, but its deletion is not confirmed, so try again: ${error.text}`;
      throw new MatrixError('OUTCOME_UNKNOWN', text, { cause: error });
    }
  }

  giveUp(name: string, limit: WaitLimit): Promise<void> {
    return this.#run(name, limit, (context) => this.#options.shards.giveUp(context));
  }

  read({ name, after: cursor }: RequestOf<'read'>, limit: ReadLimit): Promise<KeyspacePage> {
    return this.#run(name, limit, async (context) => {
      const query = {
        request: rangeRequest(EVERY_KEY),
        position: cursor && after(cursor.revision),
        offset: cursor === undefined ? 0 : 1,
        lastKey: cursor?.lastKey ?? EMPTY,
        isRestarted: false,
        reader: 0,
        neededRevision: 0,
        pageBytes: 0,
      };
      const { header, value } = await this.#options.router.range(query, context);
      const [keys, { isLast }] = [[...value.kvs], value];
      return { revision: cursor?.revision ?? header.revision, keys, isLast };
    });
  }

  leases(name: string, limit: ReadLimit): Promise<readonly KeyspaceLease[]> {
    return this.#run(name, limit, async (context) => {
      const { value } = await this.#options.router.leases(context);
      return value.leases.map(({ id, ttlSeconds }) => ({ id, ttlSeconds }));
    });
  }

  async users(name: string, limit: ReadLimit): Promise<Uint8Array> {
    return (await this.#authOf(name, limit)).exported;
  }

  async authorities(name: string, limit: ReadLimit): Promise<string> {
    return (await this.#authOf(name, limit)).record.clientAuthorities;
  }

  async load({ name, source, ...content }: RequestOf<'load'>, limit: WaitLimit): Promise<void> {
    checkContent(content);
    const leases = content.leases.map((lease) => ({ ...lease, deadline: 0 }));
    const value = { source: checkSource(source), leases, kvs: [...content.keys] };
    await this.#command(name, { case: 'load', value }, limit);
  }

  async amend(
    { name, source, keys, ...rest }: RequestOf<'amend'>,
    limit: WaitLimit,
  ): Promise<void> {
    checkContent({ leases: rest.leases, keys }, 0);
    const leases = rest.leases.map((lease) => ({ ...lease, deadline: 0 }));
    const value = { ...rest, source: checkSource(source), leases, kvs: [...keys] };
    await this.#command(name, { case: 'amend', value }, limit);
  }

  readLoaded(
    { name, source, lastKey }: RequestOf<'readLoaded'>,
    limit: WaitLimit,
  ): Promise<KeyspacePage> {
    const query = { source: checkSource(source), lastKey };
    return this.#run(name, limit, async (context) => {
      const { header, value } = await this.#options.router.loadedRange(query, context);
      return { revision: header.revision, keys: [...value.kvs], isLast: value.isLast };
    });
  }

  async open({ name, source, users = EMPTY }: RequestOf<'open'>, limit: WaitLimit): Promise<void> {
    checkSource(source);
    const given = decodeUsers(users);
    await this.#run(name, limit, async (context) => {
      const { phase, auth } = (await this.#find(context)) ?? {};
      const hasAuthorities = auth !== undefined && auth.clientAuthorities.length > 0;
      if (phase === 'loading' && hasAuthorities)
        await this.#auth.open(source, enabledAuth(given), context);
      else if (users.length > 0) await this.#auth.open(source, given, context);
      else await this.#options.router.command({ case: 'open', value: source }, context);
    });
  }

  async discard({ name, source }: RequestOf<'discard'>, limit: WaitLimit): Promise<void> {
    const action = { case: 'discard', value: checkSource(source) } as const;
    await this.#run(name, limit, (context) =>
      this.#options.router.command(action, context).catch(ignoreNotFound),
    );
    await this.#drop(name, limit);
  }

  /** Raises the revisions of keyspaces created before a restore, whose names may have been used. */
  async skipLostRevisions(limit: WaitLimit): Promise<void> {
    for (const { name, phase, source } of await this.list(limit)) {
      if (phase !== 'open' || source !== '') continue;
      const value = await revisionFloor(this.#options, contextOf(name, limit));
      if (value === 0) return;
      await this.#command(name, { case: 'skipTo', value }, limit);
    }
  }

  async #delete(name: string, limit: WaitLimit): Promise<void> {
    try {
      await this.#command(name, { case: 'delete', value: true }, limit);
    } catch (error) {
      // An earlier delete may have been interrupted before the drop.
      if (hasCode(error, 'NOT_FOUND') && error.outcome !== 'unknown') await this.#drop(name, limit);
      throw error;
    }
    await (this.#dropsPromptly ? this.#drop(name, limit) : this.#awaitPurge(name, limit));
  }

  async #configureAuth(
    name: string,
    value: KeyspaceAuthSettings | undefined,
    limit: WaitLimit,
  ): Promise<void> {
    if (value === undefined) return;
    await this.#run(name, limit, (one) => this.#auth.apply({ case: 'configure', value }, one));
  }

  /** A node that has not learned the version leaves the shard to `VacantShards`. */
  get #dropsPromptly(): boolean {
    return this.#options.clusterVersion() >= PROMPT_DROP_VERSION;
  }

  async #drop(name: string, limit: WaitLimit): Promise<void> {
    if (!this.#dropsPromptly) return;
    await this.#options.shards.drop(contextOf(name, limit)).catch((error: unknown) => {
      if (!(error instanceof MatrixError)) throw error;
      const text = `The deletion of keyspace ${name} is not confirmed, so try again: ${error.text}`;
      throw new MatrixError('OUTCOME_UNKNOWN', text, { cause: error });
    });
  }

  /** Waits for up to half the timeout, so that the name is usually free again. */
  async #awaitPurge(name: string, limit: WaitLimit): Promise<void> {
    const { clock } = this.#options;
    const untilMs = (clock.now() + limit.deadline) / 2;
    while (clock.now() < untilMs) {
      // The deletion is committed, so a failed poll must not fail the call.
      const status = await this.#find(contextOf(name, limit)).catch(() => undefined);
      if (status?.phase !== 'deleting') return;
      await sleep(clock, DELETION_POLL_MS, limit.signal);
    }
  }

  async #survey(limit: WaitLimit, patienceMs: number): Promise<KeyspaceSurvey> {
    const { clock, shards } = this.#options;
    const entries = await shards.list(contextOf('', limit));
    const find = (name: string, deadline: number): Promise<KeyspaceStatus | undefined> =>
      this.#find({ ...contextOf(name, { ...limit, deadline }), whenStalled: 'wait' });
    return await surveyKeyspaces(entries, { clock, find, deadline: limit.deadline, patienceMs });
  }

  /** Returns false unless the keyspace is open. Waits up to half the timeout for a purge. */
  #replace(request: RequestOf<'create'>, limit: WaitLimit): Promise<boolean> {
    const { clock, router } = this.#options;
    const { name, from } = request;
    if (from === undefined) throw invalid('A replacement needs a source');
    const value = { ...from, settings: storedSettingsOf(request) };
    const untilMs = (clock.now() + limit.deadline) / 2;
    return this.#run(name, limit, async (context) => {
      if ((await this.#find(context))?.phase !== 'open') return false;
      for (;;) {
        try {
          await router.command({ case: 'replace', value }, context);
          return true;
        } catch (error) {
          if (failureOf(error) !== 'keyspacePurging' || clock.now() >= untilMs) throw error;
        }
        await sleep(clock, PURGE_POLL_MS, limit.signal);
      }
    });
  }

  /**
   * Also stores the id of the last restore, whose source a replacement will overwrite. `status`
   * must be read after the import has begun, because no other restore can finish then.
   */
  async #inherit(
    status: KeyspaceStatus,
    inheritance: KeyspaceInheritance,
    limit: WaitLimit,
  ): Promise<KeyspaceStatus> {
    const { name } = status;
    const restores = joinRestores(inheritance.restores, status.restores ?? []);
    if (restores.length === 0 && !isEssential(inheritance)) return status;
    const action = { case: 'inherit', value: { ...inheritance, restores } } as const;
    try {
      await requireVersion(this.#options, INHERITANCE, limit.deadline);
      await this.#command(name, action, limit);
    } catch (error) {
      if (isEssential(inheritance) || !hasCode(error, 'UNSUPPORTED')) throw error;
    }
    return await this.#statusAfter('changed', name, limit);
  }

  #authOf(name: string, limit: ReadLimit): Promise<AuthState> {
    const { router } = this.#options;
    return this.#run(name, limit, async (context) => {
      const { authTag } = await router.status(context);
      return await router.auth.at(name, authTag);
    });
  }

  /** Replaces the error of a failed read, which would claim that the change was not applied. */
  #statusAfter(
    change: 'created' | 'changed',
    name: string,
    limit: WaitLimit,
  ): Promise<KeyspaceStatus> {
    return this.status(name, limit).catch((error: unknown) => {
      const text = `Keyspace ${name} was ${change}, but its status is unknown: ${MatrixError.from(error).text}`;
      throw new MatrixError('OUTCOME_UNKNOWN', text, { cause: error });
    });
  }

  async #find(context: KeyspaceContext): Promise<KeyspaceStatus | undefined> {
    const { value } = (await this.#options.router.describe(context).catch(ignoreNotFound)) ?? {};
    return value?.name === context.keyspace ? statusOf(value) : undefined;
  }

  #command(name: string, action: Action, limit: WaitLimit): Promise<unknown> {
    return this.#run(name, limit, (context) => this.#options.router.command(action, context));
  }

  async #run<Result>(
    name: string,
    limit: ReadLimit,
    call: (context: KeyspaceContext) => Promise<Result>,
  ): Promise<Result> {
    const context = contextOf(checkKeyspaceName(name), limit);
    try {
      return await call(context);
    } catch (error) {
      if (hasCode(error, 'TIMEOUT')) throw timedOut(name, error);
      return rethrowAsMatrixError(error);
    }
  }
}

export function rethrowAsMatrixError(error: unknown): never {
  if (!(error instanceof EtcdError)) throw error;
  const code = (error.failure && CODES[error.failure]) ?? 'PRECONDITION_FAILED';
  throw new MatrixError(code, error.message, { cause: error });
}

function timedOut(name: string, error: MatrixError): MatrixError {
  const advice = `If \`mkv keyspace list\` shows ${name} as unavailable, start its nodes, or see \`mkv keyspace give-up --help\``;
  const { retry, outcome, cause } = error;
  return new MatrixError('TIMEOUT', `${error.text.replace(/\.$/, '')}. ${advice}`, {
    retry,
    outcome,
    cause,
  });
}

export function contextOf(
  keyspace: string,
  { deadline, signal, isTenantAllowed }: ReadLimit,
): KeyspaceContext {
  const identity = isTenantAllowed && clusterIdentity(isTenantAllowed);
  return {
    keyspace,
    deadline,
    identity,
    isPrivileged: identity === undefined,
    ...(signal && { signal }),
  };
}

/** Whether the import must fail if the cluster cannot store its inheritance yet. */
function isEssential({ clientAuthorities, readOnly, owner }: KeyspaceInheritance): boolean {
  return clientAuthorities !== '' || readOnly || owner !== undefined;
}

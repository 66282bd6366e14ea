// Runs the continuous backup of one location, and tells what it has saved.

import type { FollowTarget, TargetCoverage } from '../../lib/api/follow-targets.ts';
import type { KeyspaceService } from '../../lib/api/keyspace/keyspace-service.ts';
import {
  ContinuousBackup,
  type FollowOptions,
} from '../../lib/backup/continuous/continuous-backup.ts';
import { CliError } from '../exit-codes.ts';
import type { Target } from '../http/endpoints.ts';
import { httpKeyspaceService } from '../keyspace/http-keyspaces.ts';
import { withFirstOwner } from './first-owner.ts';
import { httpChangeService } from './http-changes.ts';

/** Bounds the response of /coverage, in which every keyspace may have a problem. */
const PROBLEM_LENGTH_MAX = 500;

export class FollowedLocation {
  readonly #name: string;
  readonly #cluster: Target;
  #backup: ContinuousBackup | undefined;
  /** Without keyspaces, only this tells a cluster that has none from one that does not respond. */
  #isListed = false;
  #problem: string | undefined;
  #isMissing = false;
  #allowsMissing = false;

  constructor(name: string, cluster: Target) {
    this.#name = name;
    this.#cluster = cluster;
  }

  get coverage(): TargetCoverage {
    const keyspaces = Array.from(this.#backup?.coverage() ?? [], ([name, coverage]) => ({
      ...coverage,
      name,
      lagMs:
        coverage.isMissing && this.#allowsMissing ? 0 : Math.max(0, Math.round(coverage.lagMs)),
      problem: coverage.problem?.slice(0, PROBLEM_LENGTH_MAX),
    }));
    return keyspaces.length > 0 || this.#isListed
      ? { name: this.#name, keyspaces }
      : {
          name: this.#name,
          problem: this.#problem?.slice(0, PROBLEM_LENGTH_MAX),
          ...(this.#isMissing && { isMissing: true }),
        };
  }

  async follow(
    options: Omit<FollowOptions, 'keyspaces' | 'changes'>,
    { allowMissing = false, firstOwner }: Pick<FollowTarget, 'allowMissing' | 'firstOwner'>,
  ): Promise<void> {
    const { clock } = options;
    this.#allowsMissing = allowMissing;
    this.#backup = new ContinuousBackup({
      ...options,
      keyspaces: this.#observed(
        withFirstOwner(httpKeyspaceService(this.#cluster, clock), firstOwner),
      ),
      changes: httpChangeService(this.#cluster, clock),
    });
    try {
      await this.#backup.run();
    } finally {
      this.#backup = undefined;
      this.#isListed = false;
      this.#problem = undefined;
      this.#isMissing = false;
    }
  }

  /** Reports why the location is not followed, until it is again. */
  fail(problem: string, { isMissing }: { readonly isMissing: boolean }): void {
    this.#isMissing = isMissing;
    this.#problem = problem;
  }

  #observed(service: KeyspaceService): KeyspaceService {
    const survey: KeyspaceService['survey'] = async (call) => {
      try {
        const result = await service.survey(call);
        this.#isListed = true;
        return result;
      } catch (error) {
        this.#isListed = false;
        this.#problem = `Cannot list the keyspaces: ${CliError.from(error).message}`;
        throw error;
      }
    };
    return { ...service, survey };
  }
}

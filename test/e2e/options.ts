// The command line of the end-to-end tests.

import { parseArgs } from 'node:util';
import { orUsageError, UsageError } from '../usage-error.ts';
import { CORE, PROMISE_NAMES, PROMISES, type PromiseName } from './scenarios.ts';

export interface EndToEndOptions {
  readonly promises: readonly PromiseName[];
  readonly isKept: boolean;
  /** The name of a cluster that was kept. */
  readonly reuse: string | undefined;
  readonly image: string | undefined;
  /** Only what takes long and stays is made ready. */
  readonly isPreparation: boolean;
}

const WIDTH = Math.max(...PROMISE_NAMES.map((name) => name.length)) + 2;

export const HELP = `MatrixKV on Kubernetes, as its users have it: chart, operator, database, and an accident for each promise.

  npm run e2e -- [PROMISE...] [options]

${PROMISE_NAMES.map((name) => `  ${name.padEnd(WIDTH)}${PROMISES[name]}`).join('\n')}

  --core          adds the set that CI runs: ${CORE.join(', ')}
  --keep          leaves the cluster, and says how to reach it
  --reuse NAME    takes a cluster that was kept, and leaves it again
  --prepare       only builds what takes long and is kept for later runs: the node image, kind, kubectl, helm,
                  and the image of the previous release
  --image NAME    another image than the one built here, as REPOSITORY:VERSION; it must be reachable for the cluster

Without a cluster it makes one on this machine with kind, which needs root on Debian, or Docker, debootstrap and jq, and
Go 1.26. With KUBECONFIG set it uses that cluster and --image; from-release and what stops machines are left out then.
Ends with 0 when all promises are kept, 1 when not, 2 for wrong options, 130 after Ctrl-C.
`;

export function readOptions(argv: readonly string[]): EndToEndOptions | 'help' {
  const { values, positionals } = orUsageError(() =>
    parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        core: { type: 'boolean', default: false },
        keep: { type: 'boolean', default: false },
        reuse: { type: 'string' },
        prepare: { type: 'boolean', default: false },
        image: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }),
  );
  if (values.help) return 'help';
  const unknown = positionals.find((name) => !PROMISE_NAMES.some((one) => one === name));
  if (unknown !== undefined) {
    throw new UsageError(`There is no promise ${unknown}: use some of ${PROMISE_NAMES.join(', ')}`);
  }
  if (values.image !== undefined && !/.:[^:/]+$/.test(values.image)) {
    throw new UsageError(
      `--image ${values.image} has no version: write one such as matrixkv:0.1.0`,
    );
  }
  const chosen = [...positionals, ...(values.core ? CORE : [])];
  return {
    promises: PROMISE_NAMES.filter((name) => chosen.length === 0 || chosen.includes(name)),
    isKept: values.keep,
    reuse: values.reuse,
    image: values.image,
    isPreparation: values.prepare,
  };
}

// The command line of the end-to-end tests.

import { parseArgs } from 'node:util';
import { parseDuration } from '../../src/lib/kernel/quantity.ts';
import { orUsageError, UsageError } from '../harness/usage-error.ts';
import { CORE, DEFAULT, SCENARIO_NAMES, SCENARIOS, type ScenarioName } from './scenarios.ts';

export interface EndToEndOptions {
  readonly scenarios: readonly ScenarioName[];
  readonly enduranceMs: number;
  readonly isKept: boolean;
  /** The name of a cluster that was kept. */
  readonly reuse: string | undefined;
  readonly image: string | undefined;
  /** Only builds the cached prerequisites. */
  readonly isPreparation: boolean;
}

const WIDTH = Math.max(...SCENARIO_NAMES.map((name) => name.length)) + 2;

export const HELP = `Installs the chart on Kubernetes and runs upgrade and failure scenarios against MatrixKV under load.

  npm run e2e -- [SCENARIO...] [options]

${SCENARIO_NAMES.map((name) => `  ${name.padEnd(WIDTH)}${SCENARIOS[name]}`).join('\n')}

  --core          add the scenarios of the gate: ${CORE.join(', ')}
  --duration TIME how long endurance runs, which you must name (default: 2h)
  --keep          keep the cluster, and print how to access it
  --reuse NAME    use a cluster from an earlier --keep, and keep it again
  --prepare       only build the cached prerequisites: the node image, kind, kubectl, helm,
                  and the image of the last release
  --image NAME    test this image (REPOSITORY:VERSION) instead of building one; the cluster must be able to pull it

By default the command creates a kind cluster on this machine. That needs Go 1.27, and either root on Debian or
Docker, debootstrap and jq. If KUBECONFIG is set, it uses that cluster with --image, and skips the scenarios
that stop, drain or dial Nodes, or install a release or a StorageClass.

Exit codes: 0 all scenarios passed, 1 failure, 2 usage error, 130 interrupted.
`;

export function readOptions(argv: readonly string[]): EndToEndOptions | 'help' {
  const { values, positionals } = orUsageError(() =>
    parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        core: { type: 'boolean', default: false },
        duration: { type: 'string', default: '2h' },
        keep: { type: 'boolean', default: false },
        reuse: { type: 'string' },
        prepare: { type: 'boolean', default: false },
        image: { type: 'string' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }),
  );
  if (values.help) return 'help';
  const unknown = positionals.find((name) => !SCENARIO_NAMES.some((one) => one === name));
  if (unknown !== undefined) {
    throw new UsageError(`Unknown scenario ${unknown}: use any of ${SCENARIO_NAMES.join(', ')}`);
  }
  if (values.image !== undefined && !/.:[^:/]+$/.test(values.image)) {
    throw new UsageError(
      `--image ${values.image} has no version: use a name such as matrixkv:0.1.0`,
    );
  }
  const enduranceMs = parseDuration(values.duration);
  if (enduranceMs === undefined) {
    throw new UsageError(`--duration ${values.duration} is not a duration, such as 30m or 2h`);
  }
  const chosen = [...positionals, ...(values.core ? CORE : [])];
  return {
    scenarios:
      chosen.length === 0 ? DEFAULT : SCENARIO_NAMES.filter((name) => chosen.includes(name)),
    enduranceMs,
    isKept: values.keep,
    reuse: values.reuse,
    image: values.image,
    isPreparation: values.prepare,
  };
}

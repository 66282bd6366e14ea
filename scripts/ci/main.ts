// `npm run test:gate` and `npm run test:release`.

import { Argument, Command, Option } from 'commander';
import { describeResults, runPlan } from './plan.ts';
import { openProgress } from './progress.ts';
import type { StepResult } from './step.ts';
import { PLANS } from './steps.ts';

interface Options {
  readonly list?: true;
  readonly part: string;
  readonly restart?: true;
  readonly strict?: true;
  readonly took?: readonly string[];
}

const EXIT = { passed: 0, failed: 1, usage: 2, interrupted: 130 } as const;

const program = new Command('node scripts/ci/main.ts')
  .description(
    'Runs the steps that this machine allows, and lists what it skipped. The release plan ' +
      'resumes: it leaves out the steps that have passed on the same code.',
  )
  .addArgument(new Argument('<plan>').choices(Object.keys(PLANS)))
  .argument('[steps...]', 'run only the steps whose names contain one of these texts')
  .option('--list', 'print the steps and their commands')
  .option('--part <i/n>', 'run every nth step from the ith, to use n machines', '1/1')
  .option('--restart', 'for the release plan: forget the results of earlier runs')
  .option('--strict', 'fail if a program that a step or a test needs is missing')
  .addOption(new Option('--took <name=seconds...>', 'add earlier steps to the table').hideHelp())
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.passed : EXIT.usage))
  .parse();
const [plan, wanted] = program.processedArgs as [keyof typeof PLANS, readonly string[]];
const { list, part, restart, strict, took = [] } = program.opts<Options>();

for (const text of wanted) {
  if (PLANS[plan].some(({ name }) => name.includes(text))) continue;
  program.error(`error: no step has "${text}" in its name; --list prints the steps`);
}
const [, first = 0, stride = 0] = /^(\d+)\/(\d+)$/.exec(part)?.map(Number) ?? [];
if (first < 1 || first > stride)
  program.error(`error: --part is ${part}, expected one such as 2/4`);
const steps = PLANS[plan]
  .filter(({ name }) => wanted.length === 0 || wanted.some((text) => name.includes(text)))
  .filter((_, at) => at % stride === first - 1);
if (list)
  for (const { name, command } of steps)
    console.log(name === command ? name : `${name}\n    ${command}`);
else process.exitCode = await run();

async function run(): Promise<number> {
  if (strict) process.env['MATRIXKV_REQUIRE_PROGRAMS'] = '1';
  // The end-to-end steps must create their own cluster.
  Reflect.deleteProperty(process.env, 'KUBECONFIG');
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());
  // With `| head`, the steps must not outlive this process.
  process.stdout.on('error', () => stop.abort());
  const progress = plan === 'release' ? openProgress({ isStrict: strict === true }) : undefined;
  if (restart) for (const { name } of steps) progress?.save({ name, outcome: 'not run' });
  const results = await runPlan(steps, {
    write: (text) => process.stdout.write(text),
    signal: stop.signal,
    earlier: new Map(progress?.results),
    onResult: (result) => progress?.save(result),
  });
  const setUp = took.map((text) => {
    const [name = '', seconds] = text.split('=');
    return { name, outcome: 'passed', seconds: Number(seconds) } as const;
  });
  const seconds = setUp.reduce((sum, step) => sum + step.seconds, process.uptime());
  console.log(`\n${describeResults([...setUp, ...results], seconds)}`);
  if (stop.signal.aborted) return EXIT.interrupted;
  const isBad = ({ outcome }: StepResult): boolean =>
    outcome === 'failed' || (outcome === 'skipped' && strict === true);
  return results.some(isBad) ? EXIT.failed : EXIT.passed;
}

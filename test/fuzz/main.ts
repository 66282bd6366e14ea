// `npm run fuzz`: runs all targets in rounds, each round with a new seed, until the time is up.

import { randomInt } from 'node:crypto';
import { counted } from '../../src/lib/kernel/quantity.ts';
import { UsageError } from '../harness/usage-error.ts';
import { type HuntOptions, helpText, parseOptions } from './options.ts';
import { commandOf, describeFinding, runRound } from './round.ts';
import { TARGETS } from './targets.ts';

const EXIT = { found: 1, usage: 2 } as const;
const SEEDS = 1_000_000;

try {
  const options = parseOptions(process.argv.slice(2), {
    targets: TARGETS,
    drawSeed: () => randomInt(SEEDS),
  });
  if (options === 'help') process.stdout.write(helpText(TARGETS));
  else await hunt(options);
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = EXIT.usage;
}

async function hunt({ seed, durationMs, roundsMax, targets }: HuntOptions): Promise<void> {
  const end = performance.now() + durationMs;
  /** A target is dropped after its first failure, because it would fail again in every round. */
  const sound = new Set(targets);
  let inputs = 0;
  let current = '';
  // An uncaught exception crashes this process as it would crash a node, and counts as a finding.
  process.on('uncaughtExceptionMonitor', () => {
    process.stdout.write(`\nThe process crashed\nRepeat: ${current}\n\n`);
  });
  for (let round = 0; round < roundsMax && performance.now() < end && sound.size > 0; round += 1) {
    process.stdout.write(
      `Seed ${seed + round}: ${counted(sound.size, 'target')}, ${inputs} inputs so far\n`,
    );
    for (const target of sound) {
      current = commandOf(target.name, seed + round);
      const finding = await runRound(target, seed + round);
      inputs += target.runs;
      if (finding === undefined) continue;
      sound.delete(target);
      process.exitCode = EXIT.found;
      process.stdout.write(`\n${describeFinding(finding)}\n`);
    }
  }
  const wrong = targets.length - sound.size;
  process.stdout.write(
    `${inputs} inputs, ${wrong} of ${counted(targets.length, 'target')} failed\n`,
  );
}

// `mkv lease`: grants, renews and revokes leases, and keeps them alive.

import { once } from 'node:events';
import type { Command } from 'commander';
import { MatrixError } from '../../lib/kernel/errors.ts';
import { formatDuration } from '../../lib/kernel/quantity.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { CliError } from '../exit-codes.ts';
import { interruptibly } from '../interrupts.ts';
import { withClient } from '../key-client.ts';
import { toLeaseId, toLeaseTtl } from '../lifetime-options.ts';
import { addLeaseInspection } from './lease-inspection.ts';

interface GrantOptions extends GlobalOptions {
  /** Milliseconds. */
  readonly ttl: number;
}

const HELP = `
A lease ends when it is revoked, or is not renewed within its TTL. Its keys are deleted then.
The commands need the permission to write the lease's name, revoke also its keys, and list every key.

Examples:
  lease=$(mkv lease grant services/api --ttl 30s)
  mkv set services/api/1 10.0.0.7:8000 --lease "$lease"
  mkv lease keep-alive "$lease" &
  mkv lease show "$lease"
  mkv lease list services/
  mkv lease revoke "$lease"`;

const KEEP_ALIVE_HELP = `
It renews the lease after each third of its TTL. List several nodes in --endpoint, so that it
survives the failure of one. A signal ends it with exit code 0, and leaves the lease to expire.
The exit code is 1 if the lease had already ended, and 10 if it ends or cannot be renewed in time.`;

const ID_HELP = 'the id that `mkv lease grant` printed';

export function addLeaseCommands(program: Command, context: CommandContext): void {
  const lease = program
    .command('lease')
    .description('manage and inspect leases, whose keys are deleted when they end')
    .addHelpText('afterAll', HELP);
  lease
    .command('grant')
    .description('create a lease and print its id')
    .argument('<name>', 'selects the shard and the permission, like a key; it need not be unique')
    .requiredOption(
      '--ttl <time>',
      'how long it lasts without a renewal, from 1s to 1d',
      toLeaseTtl,
    )
    .action(async (name: string, options: GrantOptions) => {
      const { ttl: ttlMs } = options;
      const { id } = await withClient(options, context, (kv, call) =>
        kv.grant(name, { ...call, ttlMs, keepAlive: false }),
      );
      if (options.output === 'json') printJson(context.terminal, { lease: id, ttlMs });
      else context.terminal.out(`${id}\n`);
    });
  lease
    .command('renew')
    .description('restart the TTL of a lease; exit code 1 if it has ended')
    .argument('<id>', ID_HELP, toLeaseId)
    .action(async (id: string, options: GlobalOptions) => {
      const { ttlMs } = await withClient(options, context, (kv, call) => kv.renew(id, call));
      if (options.output === 'json') printJson(context.terminal, { lease: id, ttlMs });
      else context.terminal.out(`OK, renewed for ${formatDuration(ttlMs)}\n`);
    });
  lease
    .command('keep-alive')
    .description('renew a lease until mkv is interrupted; exit code 10 if the lease is lost')
    .argument('<id>', ID_HELP, toLeaseId)
    .addHelpText('after', KEEP_ALIVE_HELP)
    .action((id: string, options: GlobalOptions) => keepAlive(id, options, context));
  lease
    .command('revoke')
    .description('end a lease and delete its keys; an ended lease is not an error')
    .argument('<id>', ID_HELP, toLeaseId)
    .action(async (id: string, options: GlobalOptions) => {
      await withClient(options, context, (kv, call) => kv.revoke(id, call));
      if (options.output === 'json') printJson(context.terminal, { lease: id });
      else context.terminal.out('OK, revoked\n');
    });
  addLeaseInspection(lease, context);
}

function keepAlive(id: string, options: GlobalOptions, context: CommandContext): Promise<void> {
  return withClient(options, context, async (kv, call) => {
    const { ttlMs, signal: lost } = await kv.keepAlive(id, call);
    await interruptibly(async (stop) => {
      if (options.output === 'json') printJson(context.terminal, { lease: id, ttlMs });
      else
        context.terminal.out(
          `OK, keeping the lease alive with a TTL of ${formatDuration(ttlMs)}\n`,
        );
      const end = AbortSignal.any([stop, lost]);
      if (!end.aborted) await once(end, 'abort');
    });
    if (!lost.aborted) return;
    const { text, cause } = MatrixError.from(lost.reason);
    const reason = cause instanceof MatrixError ? `${text}: ${cause.text}` : text;
    throw new CliError('lockLost', `The lease was lost: ${reason}`, 'LEASE_LOST');
  });
}

// `mkv lease`: grants, renews and revokes leases. Each command makes one call and exits.

import type { Command } from 'commander';
import { formatDuration } from '../../kernel/quantity.ts';
import { type CommandContext, type GlobalOptions, printJson } from '../command-context.ts';
import { withClient } from '../key-client.ts';
import { toLeaseId, toLeaseTtl } from '../lifetime-options.ts';

interface GrantOptions extends GlobalOptions {
  /** Milliseconds. */
  readonly ttl: number;
}

const HELP = `
A lease ends when it is revoked, or is not renewed within its TTL. Its keys are deleted then.
All three commands need the permission to write the lease's name, and revoke also its keys.

Examples:
  lease=$(mkv lease grant services/api --ttl 30s)
  mkv set services/api/1 10.0.0.7:8000 --lease "$lease"
  while sleep 10 && mkv lease renew "$lease"; do :; done
  mkv lease revoke "$lease"`;

const ID_HELP = 'the id that `mkv lease grant` printed';

export function addLeaseCommands(program: Command, context: CommandContext): void {
  const lease = program
    .command('lease')
    .description('grant, renew or revoke a lease, whose keys are deleted when it ends')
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
    .command('revoke')
    .description('end a lease and delete its keys; an ended lease is not an error')
    .argument('<id>', ID_HELP, toLeaseId)
    .action(async (id: string, options: GlobalOptions) => {
      await withClient(options, context, (kv, call) => kv.revoke(id, call));
      if (options.output === 'json') printJson(context.terminal, { lease: id });
      else context.terminal.out('OK, revoked\n');
    });
}

// `mkv events`: what Prophet did recently, and why.

import type { Command } from 'commander';
import type { ListedEvent } from '../../lib/api/admin/activity.ts';
import {
  apiOf,
  type CommandContext,
  type GlobalOptions,
  parseInteger,
  printJson,
} from '../command-context.ts';
import { formatTable, toSeconds } from '../output/table.ts';

interface EventsOptions extends GlobalOptions {
  readonly limit: number;
  readonly after?: string;
}

const HELP = `
Each Prophet member keeps the last 1,000 events of its time as leader in memory, and loses them when
it restarts.

Examples:
  mkv events --limit 20
  mkv events --after 7-12 -o json        only events after the one with this id`;

export function addEventsCommand(program: Command, context: CommandContext): void {
  program
    .command('events')
    .description('list recent store failures, repairs, moves and splits, oldest first')
    .option(
      '--limit <count>',
      'list the newest COUNT events, or the next COUNT with --after',
      parseInteger({ min: 1, max: 1000 }),
      100,
    )
    .option('--after <id>', 'list only the events after this one')
    .addHelpText('after', HELP)
    .action((options: EventsOptions) => runEvents(options, context));
}

async function runEvents(options: EventsOptions, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const { events, unreachable } = await (await apiOf(options, context)).events(options);
  if (options.output === 'json') printJson(terminal, events);
  else if (events.length === 0) terminal.note('No events');
  else terminal.out(formatTable(['ID', 'TIME', 'SEVERITY', 'EVENT'], events.map(eventRow)));
  if (unreachable.length > 0) {
    terminal.note(`Events may be missing: no response from ${unreachable.join(', ')}`);
  }
}

function eventRow({ id, time, severity, message, reason }: ListedEvent): string[] {
  return [id, toSeconds(time), severity, reason === undefined ? message : `${message}. ${reason}`];
}

// `mkv debug bundle`: the facts for a bug report, in one archive.

import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import type { Command } from 'commander';
import { createTar } from 'nanotar';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { counted } from '../../lib/kernel/quantity.ts';
import {
  type CommandContext,
  endpointsOf,
  type GlobalOptions,
  printJson,
} from '../command-context.ts';
import { CliError, usageError } from '../exit-codes.ts';
import { collectBundle, describeFailures } from './collect-bundle.ts';

type DebugContext = CommandContext & { readonly version: string };

const FOLDER = 'matrixkv-debug';
const TAR_RECORD_BYTES = 10_240;
const HELP = `
The archive has no keys, values, tokens or private keys. It names nodes, addresses and keyspaces.
If the cluster has no quorum, list every node in --endpoint.

Examples:
  mkv debug bundle
  kubectl exec demo-data-0 -- mkv debug bundle - > bundle.tar.gz`;

export function addDebugCommand(program: Command, context: DebugContext): void {
  program
    .command('debug')
    .description('collect facts for a bug report')
    .command('bundle')
    .description('save the status, options, versions, metrics and events of all nodes')
    .argument('[file]', 'the archive to create, or - for standard output', `${FOLDER}.tar.gz`)
    .addHelpText('after', HELP)
    .action((file: string, options: GlobalOptions) => runBundle(file, options, context));
}

async function runBundle(
  file: string,
  options: GlobalOptions,
  context: DebugContext,
): Promise<void> {
  const { terminal, version } = context;
  if (file === '-' && terminal.isInteractive)
    throw usageError('The archive is binary: redirect the output, or name a file');
  const target = { ...(await endpointsOf(options, context)), timeoutMs: options.timeout };
  const bundle = await collectBundle(target);
  const { failures } = bundle;
  if (bundle.files.length === 0) throw CliError.from(failures[0]?.error);
  const files = [
    ...bundle.files.toSorted((a, b) => a.name.localeCompare(b.name)),
    { name: 'mkv.txt', data: `mkv ${version}\n` },
    { name: 'errors.txt', data: describeFailures(bundle) },
  ].map(({ name, data }) => ({ name: `${FOLDER}/${name}`, data }));
  // A tar ends with two empty blocks, but nanotar only pads it to a whole record. So add a record.
  const archive = gzipSync(Buffer.concat([createTar(files), Buffer.alloc(TAR_RECORD_BYTES)]));
  if (file === '-') terminal.out(archive);
  else {
    await writeFile(file, archive, { flag: 'wx', mode: 0o600 }).catch(
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'EEXIST')
          throw new CliError('failed', `${file} already exists: remove it, or name another file`);
        throw new CliError('failed', `Cannot create ${file}: ${messageOf(error)}`);
      },
    );
    if (options.output === 'json') printJson(terminal, { file, failures: failures.length });
    else terminal.out(`Saved ${file}\n`);
  }
  if (failures.length > 0)
    terminal.note(
      `Warning: the archive lacks ${counted(failures.length, 'file')}, and its errors.txt says why`,
    );
}

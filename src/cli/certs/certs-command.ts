// Defines `mkv certs`, and protects existing files from it.

import { isIP } from 'node:net';
import { join } from 'node:path';
import { type Command, type HelpConfiguration, InvalidArgumentError, Option } from 'commander';
import { must } from '../../lib/kernel/assert.ts';
import { formatTime } from '../../lib/kernel/clock.ts';
import { certificatesIn } from '../../lib/tls/pem.ts';
import { toName as toUserName } from '../auth/permissions.ts';
import {
  type CommandContext,
  type GlobalOptions,
  parseInteger,
  printJson,
} from '../command-context.ts';
import { usageError } from '../exit-codes.ts';
import { readOptionalPem } from './certificate-files.ts';
import {
  type Authority,
  clientSubject,
  DEFAULT_DAYS,
  nodeSubject,
  readAuthority,
  type Subject,
  toPrivateKey,
  writeAuthority,
  writeCertificate,
} from './issuing.ts';

const AUTHORITY_DIRECTORY = 'authority';
const ALL_NODES = '*';
const NAME = /^[a-z0-9][\w.-]{0,63}$/i;
const CLUSTER_ID = /^[a-z0-9][\w.-]{0,63}(?:-recovered-\d{1,6})?$/i;
/** The last label is not a number, so a mistyped IP address is not taken for a name. */
const HOST_NAME = /^(?=.{1,253}$)(?:\*\.)?(?:[\w-]{1,63}\.)*(?!\d+$)[\w-]{1,63}$/;

interface AuthorityOptions extends GlobalOptions {
  readonly dir: string;
  readonly days: number;
  readonly force?: boolean;
}

interface IssueOptions extends Omit<AuthorityOptions, 'dir'> {
  readonly dir?: string;
  readonly clusterId: string;
  readonly authority: string;
  readonly newKey?: boolean;
}

type NodeOptions = IssueOptions & { readonly host: readonly string[] };

export function addCertsCommand(program: Command, context: CommandContext): void {
  const certs = program
    .command('certs')
    .description('create a certificate authority, and certificates for nodes and clients')
    .configureHelp(HELP_STYLE)
    .addHelpText('after', HELP)
    .hook('preAction', () => {
      if (program.opts<GlobalOptions>().tlsDir === undefined) return;
      throw usageError('--tls-dir does not apply to `mkv certs`: use --dir');
    });
  certs
    .command('authority')
    .description('create a certificate authority: ca.crt and ca.key')
    .option('-d, --dir <dir>', 'directory to write', AUTHORITY_DIRECTORY)
    .addOption(daysOption(DEFAULT_DAYS.authority))
    .option('--force', 'replace an existing authority; its key is lost')
    .action((options: AuthorityOptions) => runAuthority(options, context));
  const node = certs
    .command('node')
    .description("issue a node's directory for --tls-dir: tls.crt, tls.key and ca.crt")
    .argument('<name>', "the node's --name, or '*' for a certificate that all nodes share", toName)
    .requiredOption('--host <host,...>', 'names and IP addresses that clients dial', addHosts);
  const nodeDefaults = { directory: "the name, or shared for '*'", days: DEFAULT_DAYS.node };
  addIssueOptions(node, nodeDefaults).action((given: string, options: NodeOptions) => {
    const name = given === ALL_NODES ? undefined : given;
    const subject = nodeSubject({ cluster: options.clusterId, name }, options.host);
    return runIssue({ ...options, dir: options.dir ?? name ?? 'shared', subject }, context);
  });
  for (const [type, description] of [
    ['user', 'issue a client certificate with the permissions of a user'],
    ['admin', 'issue a client certificate that may do everything, without a user'],
    ['monitor', 'issue a client certificate that may only monitor, without a user'],
  ] as const) {
    const command = certs.command(type).description(description);
    if (type === 'user') command.argument('<name>', 'the name in `mkv user add`', toUserName);
    else command.argument('[name]', 'names the holder in the audit log', toUserName);
    const defaults = { directory: type === 'user' ? 'the name' : type, days: DEFAULT_DAYS[type] };
    addIssueOptions(command, defaults).action((name: string | undefined, options: IssueOptions) => {
      const identity =
        type === 'user' ? { type, name: must(name, 'It is required') } : { type, name };
      const dir = options.dir ?? (identity.type === 'user' ? identity.name : type);
      const subject = clientSubject(options.clusterId, identity);
      return runIssue({ ...options, dir, subject }, context);
    });
  }
}

function addIssueOptions(
  command: Command,
  defaults: { readonly directory: string; readonly days: number },
): Command {
  return command
    .requiredOption('--cluster-id <id>', "the nodes' --cluster-id", toClusterId)
    .option('--authority <dir>', "the authority's directory", AUTHORITY_DIRECTORY)
    .option('-d, --dir <dir>', `directory to write (default: ${defaults.directory})`)
    .addOption(daysOption(defaults.days))
    .option('--force', 'renew: replace tls.crt, and keep tls.key and ca.crt')
    .option('--new-key', 'with --force: replace tls.key too')
    .addHelpText('after', HELP);
}

/** These commands contact no cluster, so only one global option applies. */
const HELP_STYLE: HelpConfiguration = {
  showGlobalOptions: true,
  visibleGlobalOptions: ({ parent }) =>
    (parent?.parent ?? parent)?.options.filter(({ long }) => long === '--output') ?? [],
};

const HELP = `
Keep ca.key off the nodes: whoever has it can join the cluster. A client with a token needs only
ca.crt. A certificate never outlives its authority. A running node loads a renewed one by itself.

Deleting a user revokes its certificates, also for a later user of that name. An admin or monitor
certificate cannot be revoked, and works until it expires.

Examples:
  mkv certs authority
  mkv certs node node0 --cluster-id demo --host node0.example.com,10.0.0.10
  mkv certs node node0 --cluster-id demo --host node0.example.com,10.0.0.10 --force
  mkv certs node '*' --cluster-id demo --host '*.kv.example.com'
  mkv certs admin --cluster-id demo      then: mkv --tls-dir admin user add alice --read shop/
  mkv certs user alice --cluster-id demo`;

async function runAuthority(
  options: AuthorityOptions,
  { terminal }: CommandContext,
): Promise<void> {
  const { dir: directory, days, force } = options;
  if ((await readOptionalPem(directory, 'tls.key')) !== undefined) {
    throw usageError(
      `${directory} is a node's directory, which must not hold ca.key: use another --dir`,
    );
  }
  for (const name of force === true ? [] : (['ca.key', 'ca.crt'] as const)) {
    if ((await readOptionalPem(directory, name)) === undefined) continue;
    throw usageError(
      `${join(directory, name)} exists: use another --dir, or replace it with --force`,
    );
  }
  const { certificate } = await writeAuthority(directory, days);
  const { subject } = certificate;
  const notAfter = formatTime(Date.parse(certificate.validTo));
  if (options.output === 'json') return printJson(terminal, { directory, subject, notAfter });
  terminal.out(
    `Created the authority "${subject}" in ${directory}, valid until ${notAfter}\n` +
      'Give ca.crt to clients. Keep ca.key secret and off the nodes.\n',
  );
}

async function runIssue(
  options: IssueOptions & { readonly dir: string; readonly subject: Subject },
  { terminal }: CommandContext,
): Promise<void> {
  const { dir: directory, subject, days } = options;
  const { uri, hosts } = subject;
  const authority = await readAuthority(options.authority);
  if ((await readOptionalPem(directory, 'ca.key')) !== undefined) {
    const holder = hosts.length === 0 ? 'client' : 'node';
    throw usageError(
      `${directory} holds an authority's key, which no ${holder} may get: use another --dir`,
    );
  }
  const key = await keyToKeep(directory, options);
  const keepsTrusted = await hasTrustedFile(directory, authority);
  const endMs = await writeCertificate(authority, { directory, subject, days, key, keepsTrusted });
  const notAfter = formatTime(endMs);
  if (options.output === 'json') return printJson(terminal, { directory, uri, hosts, notAfter });
  const isCut = endMs === Date.parse(authority.certificate.validTo);
  const names = hosts.length === 0 ? '' : ` for ${hosts.join(', ')}`;
  terminal.out(
    `Issued ${uri}${names} in ${directory}, valid until ${notAfter}` +
      `${isCut ? ', when the authority expires' : ''}\n`,
  );
}

async function keyToKeep(
  directory: string,
  { force, newKey }: IssueOptions,
): Promise<string | undefined> {
  const key = await readOptionalPem(directory, 'tls.key');
  if (force !== true && (key ?? (await readOptionalPem(directory, 'tls.crt'))) !== undefined) {
    throw usageError(`${directory} already holds a certificate or a key: renew it with --force`);
  }
  if (key === undefined || newKey === true) return undefined;
  if (toPrivateKey(key) !== undefined) return key;
  throw usageError(`${join(directory, 'tls.key')} is not a P-256 key: replace it with --new-key`);
}

/** An existing ca.crt is never replaced, because it lists two authorities during a rotation. */
async function hasTrustedFile(directory: string, authority: Authority): Promise<boolean> {
  const trusted = await readOptionalPem(directory, 'ca.crt');
  if (trusted === undefined) return false;
  if (certificatesIn(trusted).some(({ raw }) => raw.equals(authority.certificate.raw))) return true;
  throw usageError(
    `${join(directory, 'ca.crt')} does not list the authority in ${authority.directory}, so the nodes would reject the certificate: ` +
      'pass the current authority with --authority. Only if this one is new, and never if it was replaced, ' +
      `first append ${join(authority.directory, 'ca.crt')} to the ca.crt of every node and client`,
  );
}

function daysOption(days: number): Option {
  return new Option('--days <n>', 'lifetime in days')
    .argParser(parseInteger({ min: 1, max: 36_500 }))
    .default(days);
}

function toName(text: string): string {
  if (text === ALL_NODES || NAME.test(text)) return text;
  throw new InvalidArgumentError("Use the node's --name, such as node0, or '*' in quotes.");
}

function toClusterId(text: string): string {
  if (CLUSTER_ID.test(text)) return text;
  throw new InvalidArgumentError('Use up to 64 letters, digits, dots, dashes and underscores.');
}

function addHosts(text: string, known: readonly string[] = []): readonly string[] {
  return [...new Set([...known, ...text.split(',').map(toHost)])];
}

function toHost(text: string): string {
  const host = text.trim().toLowerCase();
  if (isIP(host) === 4 || HOST_NAME.test(host)) return host;
  const url = `http://${host.startsWith('[') ? host : `[${host}]`}`;
  // The URL parser validates an IPv6 address and gives it its canonical form.
  if (url.endsWith(']') && URL.canParse(url)) return new URL(url).hostname.slice(1, -1);
  throw new InvalidArgumentError(
    'Use host names or IP addresses without a scheme or port, such as node0.example.com,10.0.0.10.',
  );
}

// Names a user on the command line: by name, or as a Kubernetes service account.

import { type Command, InvalidArgumentError } from 'commander';
import { SERVICE_ACCOUNT_PREFIX } from '../../lib/auth/policy.ts';
import { usageError } from '../exit-codes.ts';
import { toName } from './permissions.ts';

export interface UserOptions {
  /** The user name that `--service-account` translates to. */
  readonly serviceAccount?: string;
}

const SERVICE_ACCOUNT = /^[a-z0-9][a-z0-9-]{0,62}\/[a-z0-9][a-z0-9.-]{0,252}$/;

export function addUserArgument(command: Command): Command {
  return command
    .argument('[name]', 'the user name', toName)
    .option(
      '--service-account <namespace/name>',
      'a Kubernetes service account, in place of the name',
      toServiceAccountUser,
    );
}

export function userOf(name: string | undefined, { serviceAccount }: UserOptions): string {
  const user = name ?? serviceAccount;
  if (user !== undefined && (name === undefined || serviceAccount === undefined)) return user;
  throw usageError('Specify either a user name or --service-account NAMESPACE/NAME');
}

function toServiceAccountUser(text: string): string {
  if (SERVICE_ACCOUNT.test(text)) return `${SERVICE_ACCOUNT_PREFIX}${text.replace('/', ':')}`;
  throw new InvalidArgumentError('Use NAMESPACE/NAME in lower case, such as shop/app.');
}

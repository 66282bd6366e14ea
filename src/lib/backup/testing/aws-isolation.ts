// Keeps the AWS SDK in tests away from the instance metadata service and the developer's profiles.

import { devNull } from 'node:os';

export const ISOLATED_AWS_ENVIRONMENT = {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
} as const;

/** The SDK reads the process's environment, whatever a test passes to `mkv`. */
export function isolateAwsSdk(): void {
  for (const name of Object.keys(process.env)) {
    if (name.startsWith('AWS_')) delete process.env[name];
  }
  Object.assign(process.env, ISOLATED_AWS_ENVIRONMENT);
}

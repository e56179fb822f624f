/**
 * Importing this file stops a test and its child processes from reaching cloud metadata services or the developer's AWS
 * account. test/unit/test/support/nodes/no-cloud-credentials.test.ts checks that every test that may need it imports
 * it.
 */
import { devNull } from 'node:os';

/**
 * Pass these to processes that do not inherit the environment. The config file is emptied because, for a profile with
 * `credential_source`, the SDK queries the instance metadata service even if that is disabled.
 */
export const noCloudCredentials = { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull } as const;

// These variables include the container credential endpoints.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, noCloudCredentials);

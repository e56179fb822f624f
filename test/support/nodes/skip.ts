import './no-cloud-credentials.ts';

export interface Skippable {
  skip(message?: string): void;
}

/**
 * Skips a test because the named program is missing, and returns false. With MILLRACE_REQUIRE_PEERS=1, the test fails
 * instead.
 */
export function skipForWant(t: Skippable, program: string): false {
  if (process.env.MILLRACE_REQUIRE_PEERS === '1') throw new Error(`${program} is required here and not installed`);
  t.skip(`${program} is not installed: nothing was checked against it`);
  return false;
}

/** Skips a test that needs a device, also with MILLRACE_REQUIRE_PEERS=1, because CI cannot install one. */
export function skipForDevice(t: Skippable, device: string): false {
  t.skip(`this machine does not allow ${device}: nothing was checked on it`);
  return false;
}

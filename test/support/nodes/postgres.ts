/** A real PostgreSQL with logical replication, on loopback. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freePort } from './free-port.ts';
import { killOnExit, runCommand } from './run-command.ts';
import { type Skippable, skipForWant } from './skip.ts';
import { makeTempDir } from './temp-dir.ts';
import { until } from './until.ts';

/** PostgreSQL refuses to run as root. */
const nobody = 65_534;

export interface Postgres {
  readonly port: number;
  /** Runs the statement as user `postgres` in database `postgres`, and returns the rows. */
  sql(statement: string): Promise<string>;
}

/** Null if the test is skipped. Debian keeps the server's programs off the PATH. */
export async function startPostgres(t: Skippable & { after(run: () => unknown): void }): Promise<Postgres | null> {
  const initdb = globSync('/usr/lib/postgresql/*/bin/initdb').sort().at(-1);
  if (initdb === undefined) return skipForWant(t, 'PostgreSQL') || null;
  const program = (name: string): string => join(dirname(initdb), name);
  const cwd = makeTempDir('millrace-postgres-');
  const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : null;
  if (user !== null) chownSync(cwd, nobody, nobody);
  const options = { cwd, ...user };
  execFileSync(
    initdb,
    ['-D', 'data', '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--no-locale', '--no-sync'],
    options,
  );
  const port = await freePort();
  const settings = [
    'listen_addresses=127.0.0.1',
    `port=${port}`,
    'unix_socket_directories=',
    'wal_level=logical',
    'fsync=off',
  ];
  const words = ['-D', 'data', ...settings.flatMap((each) => ['-c', each])];
  const server = spawn(program('postgres'), words, { ...options, stdio: ['ignore', 'ignore', 'pipe'] });
  killOnExit(server);
  let log = '';
  server.stderr.on('data', (text) => (log = `${log}${text}`.slice(-4000)));
  const ended = once(server, 'exit');
  t.after(async () => {
    // An immediate shutdown, which does not wait for Debezium.
    server.kill('SIGQUIT');
    await ended;
  });
  await until(() => log.includes('ready to accept connections') || (server.exitCode !== null && assert.fail(log)));
  const address = `postgresql://postgres@127.0.0.1:${port}/postgres`;
  return {
    port,
    async sql(statement) {
      const { code, stdout, stderr } = await runCommand(program('psql'), ['-XAt', '-c', statement, address]);
      assert.equal(code, 0, stderr);
      return stdout.trim();
    },
  };
}

import { homedir, tmpdir } from 'node:os';

/** `KAFKA_OPTS`, preceded by the built-in JVM system properties that JAAS files commonly use. */
export function javaOptions(): string {
  const { KAFKA_OPTS: given = '', USER, LOGNAME } = process.env;
  if (!given.includes('java.security.auth.login.config')) return given;
  const builtIn = {
    'user.home': homedir(),
    'user.name': USER ?? LOGNAME,
    'user.dir': process.cwd(),
    'java.io.tmpdir': tmpdir(),
  };
  const options = Object.entries(builtIn).flatMap(([name, value]) =>
    value === undefined ? [] : `-D${name}="${value}"`,
  );
  return [...options, given].join(' ');
}

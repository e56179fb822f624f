import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const classes = 'org.apache.kafka.common.config.provider';

/**
 * Creates files in `home`, and returns the settings for the `env`, `file` and `dir` providers. The providers may read
 * `MILL_*` variables and the files in `home/open`.
 */
export function providersIn(home: string): Map<string, string> {
  for (const name of ['open', 'open/inner', 'open-not']) mkdirSync(join(home, name));
  writeFileSync(join(home, 'open/a.properties'), 'word = für dich\r\nwith\\:colon=2\nempty=\n');
  writeFileSync(join(home, 'open/line'), 'with its end\n');
  writeFileSync(join(home, 'open-not/a.properties'), 'word=hush\n');
  symlinkSync(join(home, 'open-not/a.properties'), join(home, 'open/link'));
  return new Map([
    ['config.providers', 'env,file,dir'],
    ['config.providers.env.class', `${classes}.EnvVarConfigProvider`],
    ['config.providers.env.param.allowlist.pattern', 'MILL_.*'],
    ['config.providers.file.class', `${classes}.FileConfigProvider`],
    ['config.providers.file.param.allowed.paths', join(home, 'open')],
    ['config.providers.dir.class', `${classes}.DirectoryConfigProvider`],
    ['config.providers.dir.param.allowed.paths', join(home, 'open')],
  ]);
}

/** Stands in for /etc/hosts, because the hosts of a cluster need names: `hostN.test` resolves to 127.0.0.N. */

export const hostOf = (number: number): string => `host${number}.test`;

/** It is JavaScript, so that the threads of a node need not load the TypeScript parser. */
const source = `import dns from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
for (const api of [dns, dns.promises]) {
  const { lookup } = api;
  api.lookup = (name, ...rest) => lookup(name.replace(/^host(\\d+)\\.test$/, '127.0.0.$1'), ...rest);
}
syncBuiltinESMExports();`;

/** A module for `import()` and `--import`. */
export const loopbackNames = `data:text/javascript,${encodeURIComponent(source)}`;

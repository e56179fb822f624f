import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { findProgram } from '../../../../support/nodes/find-program.ts';
import { skipForWant } from '../../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { fails, filesIn, initialized, succeeds } from './commands.ts';

const ellipticKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-384';
const asAuthority = '-addext basicConstraints=critical,CA:true -addext keyUsage=critical,keyCertSign';

/** CAs that OpenSSL has made. */
class Authorities {
  readonly folder: string;

  constructor(t: TestContext) {
    this.folder = tempDirFor(t);
    writeFileSync(join(this.folder, 'empty.cnf'), '');
  }

  openssl(line: string): string {
    return execFileSync('openssl', line.split(' '), { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' });
  }

  make(name: string, options: string): void {
    this.openssl(
      `req -config empty.cnf -x509 -subj /CN=${name} -days 30 -keyout ${name}.key -out ${name}.pem ${options}`,
    );
  }

  flags(certificate: string, key = certificate): string[] {
    return ['--ca-cert', join(this.folder, `${certificate}.pem`), '--ca-key', join(this.folder, `${key}.key`)];
  }
}

const hasOpenssl = (t: TestContext): boolean => findProgram('openssl') !== null || skipForWant(t, 'openssl');

test('an intermediate RSA CA with an encrypted key issues and renews certificates', async (t) => {
  if (!hasOpenssl(t)) return;
  const own = new Authorities(t);
  own.make('root', `${ellipticKey} -noenc ${asAuthority}`);
  own.make('team', `-newkey rsa:2048 -passout pass:secret -CA root.pem -CAkey root.key ${asAuthority}`);
  const [root, team] = ['root', 'team'].map((name) => readFileSync(join(own.folder, `${name}.pem`), 'utf8'));
  writeFileSync(join(own.folder, 'chain.pem'), `\uFEFF${root}${team}`.replaceAll('\n', '\r\n'));
  const unused = ['init', 'a', '-d', join(own.folder, 'unused')];
  await fails(/team.key is encrypted. Set MILLRACE_CA_PASSWORD/, ...unused, ...own.flags('chain', 'team'));
  process.env.MILLRACE_CA_PASSWORD = 'secret';
  t.after(() => delete process.env.MILLRACE_CA_PASSWORD);
  await fails(/lacks the issuer of "CN=team"/, ...unused, ...own.flags('team'));
  const directory = await initialized(t, 'a', ...own.flags('chain', 'team'));
  assert.equal(filesIn(directory).get('a/authority.pem'), root);
  assert.ok(!filesIn(directory).has('admin/authority.key'));
  const keyStore = join(directory, 'a/node.pem');
  const verify = `verify -x509_strict -purpose sslserver -verify_hostname a -CAfile root.pem -untrusted ${keyStore} ${keyStore}`;
  assert.match(own.openssl(verify), /: OK/);
  const renew = ['certificate', 'renew', '-d', directory, '--format', 'json'];
  renameSync(join(own.folder, 'team.key'), join(own.folder, 'moved.key'));
  await fails(/Cannot read .*team.key/, ...renew);
  const [{ expires }] = JSON.parse(await succeeds(...renew, '--ca-key', join(own.folder, 'moved.key')));
  assert.ok(Date.parse(expires) - Date.now() < 31 * 86_400_000, 'the CA expires first');
  assert.match(own.openssl(verify), /: OK/);
  own.make('other', `${ellipticKey} -noenc ${asAuthority}`);
  await fails(/which the nodes trust/, ...renew, ...own.flags('other'));
});

test('a CA that cannot issue valid certificates is rejected with the cause', async (t) => {
  if (!hasOpenssl(t)) return;
  const own = new Authorities(t);
  own.make('narrow', `${ellipticKey} -noenc ${asAuthority} -addext nameConstraints=critical,permitted;DNS:example.com`);
  own.make('leaf', `${ellipticKey} -noenc -addext basicConstraints=CA:false`);
  own.make('edwards', `-newkey ed25519 -noenc ${asAuthority}`);
  writeFileSync(join(own.folder, 'text.pem'), 'text');
  writeFileSync(join(own.folder, 'text.key'), 'text');
  const init = ['init', 'a.example.org', '-d', join(own.folder, 'unused')];
  await fails(/leaf.key matches no certificate in .*narrow.pem/, ...init, ...own.flags('narrow', 'leaf'));
  await fails(/"CN=leaf" .* is not a CA certificate/, ...init, ...own.flags('leaf'));
  await fails(/type ed25519; use RSA or EC/, ...init, ...own.flags('edwards'));
  await fails(/has no certificate in PEM/, ...init, ...own.flags('text', 'narrow'));
  await fails(/has no private key in PEM/, ...init, ...own.flags('narrow', 'text'));
  await fails(/would reject this CA's certificate for a.example.org: .*subtree/, ...init, ...own.flags('narrow'));
  await initialized(t, 'a.example.com', ...own.flags('narrow'));
});

/** MIT's KDC on a loopback port, with a realm of its own. Its krb5.conf turns off every DNS lookup. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { findProgram } from './find-program.ts';
import { freePort } from './free-port.ts';
import { killOnExit } from './run-command.ts';
import { type Skippable, skipForWant } from './skip.ts';
import { makeTempDir } from './temp-dir.ts';
import { eventually } from './until.ts';

export const realm = 'EXAMPLE.TEST';

export function hasKdc(): boolean {
  return ['krb5kdc', 'kdb5_util', 'kadmin.local', 'kinit'].every((name) => findProgram(name) !== null);
}

export function requireKdc(t: Skippable): boolean {
  return hasKdc() || skipForWant(t, 'MIT Kerberos (krb5-kdc and krb5-admin-server)');
}

export class Kdc {
  readonly home = makeTempDir('millrace-kdc-');
  readonly port: number;
  private child: ChildProcess | undefined;

  private constructor(port: number) {
    this.port = port;
  }

  /** Starts the KDC, and configures this process and its children to use its realm. */
  static async start(): Promise<Kdc> {
    const kdc = new Kdc(await freePort());
    const { home, port } = kdc;
    const profile = join(home, 'kdc.conf');
    writeFileSync(
      profile,
      `[kdcdefaults]\nkdc_listen = 127.0.0.1:${port}\nkdc_tcp_listen = 127.0.0.1:${port}\n` +
        `[realms]\n${realm} = {\ndatabase_name = ${home}/principals\nkey_stash_file = ${home}/stash\n` +
        `supported_enctypes = aes256-cts-hmac-sha1-96:normal\n}\n[logging]\nkdc = FILE:${home}/kdc.log\n`,
    );
    const file = kdc.writeKrb5Conf('krb5.conf');
    Object.assign(process.env, {
      KRB5_CONFIG: file,
      KRB5_KDC_PROFILE: profile,
      KRB5CCNAME: join(home, 'tickets'),
      KRB5RCACHEDIR: home,
      JAVA_TOOL_OPTIONS: `-Djava.security.krb5.conf=${file}`,
    });
    execFileSync('kdb5_util', ['create', '-s', '-P', 'master-secret'], { stdio: 'pipe' });
    await kdc.resume();
    return kdc;
  }

  /** Returns the path of the file. */
  writeKrb5Conf(name: string, ticketLifetime = '10h'): string {
    const defaults = [
      `default_realm = ${realm}`,
      `ticket_lifetime = ${ticketLifetime}`,
      ...['dns_lookup_kdc', 'dns_lookup_realm', 'dns_uri_lookup', 'dns_canonicalize_hostname', 'rdns'].map(
        (key) => `${key} = false`,
      ),
      'qualify_shortname = ""',
      'udp_preference_limit = 1',
    ];
    const servers = `kdc = 127.0.0.1:${this.port}\nmaster_kdc = 127.0.0.1:${this.port}`;
    const path = join(this.home, name);
    writeFileSync(path, `[libdefaults]\n${defaults.join('\n')}\n[realms]\n${realm} = {\n${servers}\n}\n`);
    return path;
  }

  /** Runs a command of kadmin. */
  admin(...words: readonly string[]): void {
    execFileSync('kadmin.local', ['-p', 'admin', ...words], { stdio: 'pipe' });
  }

  /** Adds a principal with the password `NAME-secret`, and exports its keytab. */
  add(name: string, ...flags: readonly string[]): void {
    this.admin('addprinc', '-pw', `${name}-secret`, ...flags, name);
    this.exportKey(name);
  }

  exportKey(name: string): void {
    this.admin('ktadd', '-norandkey', '-k', this.keytabOf(name), name);
  }

  keytabOf(name: string): string {
    return join(this.home, `${name.replace('/', '_')}.keytab`);
  }

  /** Returns the path of a new ticket cache. */
  kinit(name: string, cacheName = `${name}.tickets`): string {
    const cache = join(this.home, cacheName);
    execFileSync('kinit', ['-k', '-t', this.keytabOf(name), '-c', cache, name], { stdio: 'pipe' });
    return cache;
  }

  jaas(name: string): string {
    return krb5Module(`useKeyTab=true storeKey=true keyTab="${this.keytabOf(name)}" principal="${name}@${realm}"`);
  }

  /** The properties of a node whose listeners both use GSSAPI, which is the default mechanism. */
  nodeProperties(): Record<string, string> {
    return {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'inter.broker.listener.name': 'PLAINTEXT',
      'sasl.kerberos.service.name': 'kafka',
      'listener.name.plaintext.gssapi.sasl.jaas.config': this.jaas('kafka/localhost'),
      'listener.name.controller.gssapi.sasl.jaas.config': this.jaas('kafka/localhost'),
    };
  }

  async resume(): Promise<void> {
    this.child = spawn('krb5kdc', ['-n'], { stdio: 'ignore' });
    killOnExit(this.child);
    await eventually(async () => {
      const socket = connect(this.port, '127.0.0.1');
      await once(socket, 'connect');
      return socket.destroy();
    }, 'the KDC listens');
  }

  async stop(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }
}

export function krb5Module(options: string): string {
  return `com.sun.security.auth.module.Krb5LoginModule required ${options};`;
}

export function kerberosClient(jaas: string, serviceName = 'kafka'): Record<string, string> {
  return { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.kerberos.service.name': serviceName, 'sasl.jaas.config': jaas };
}

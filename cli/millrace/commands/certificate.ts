import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { type Credentials, makeAuthority, makeCertificate } from '#features/common/certificates/issue.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { CommonOptions, Context, Row } from '../context.ts';
import type { AuthorityFlags } from '../init/authority.ts';
import { defaults } from '../init/names.ts';
import { withAuthorityOptions } from './init.ts';

interface CertificateOptions {
  readonly directory: string;
}

const authority = 'authority';
const readableByOwner = 0o600;

export function addCertificate(program: Command, context: Context): void {
  const group = program
    .command('certificate')
    .description('renew the certificates of a cluster, or create a CA and certificates for testing TLS')
    .option('-d, --directory <directory>', 'the directory for the certificates and their CA', 'certificates')
    .configureHelp({ showGlobalOptions: false })
    .addHelpText(
      'after',
      '\nThe CA is created with the first certificate. `node` and `client` print the properties to configure.',
    );
  group
    .command('node <hosts...>')
    .description('create a node certificate for the given host names and addresses')
    .action((hosts: readonly string[], _options: object, command: Command) => {
      const files = issue(command.optsWithGlobals<CertificateOptions>().directory, hosts[0]!, hosts);
      context.say(`# for the properties of the node\n${settings(files)}`);
    });
  group
    .command('client <name>')
    .description('create a client certificate, for listeners with ssl.client.auth=required')
    .action((name: string, _options: object, command: Command) => {
      const files = issue(command.optsWithGlobals<CertificateOptions>().directory, name, []);
      context.say(`# for --command-config and other clients; the user is User:CN=${name}\nsecurity.protocol=SSL`);
      context.say(settings(files));
    });
  addClusterCommands(group, context);
}

function addClusterCommands(group: Command, context: Context): void {
  const steps = () => import('../init/certificates.ts');
  const directory = (): string =>
    group.getOptionValueSource('directory') === 'default'
      ? defaults.directory
      : group.opts<CertificateOptions>().directory;
  const report = (rows: readonly Row[], next: string): void => {
    context.print(rows, group.optsWithGlobals<CommonOptions>().format);
    context.streams.stderr.write(`\n${next}\n`);
  };
  const applications = ['[folders...]', 'folders from `millrace app add`, whose truststores change too'] as const;
  withAuthorityOptions(group.command('renew'))
    .description(
      `replace the node certificates that \`millrace init\` wrote to --directory (default: ${defaults.directory})`,
    )
    .action(async (flags: AuthorityFlags) => {
      const rows = await (await steps()).renewCertificates(directory(), flags);
      report(rows, 'Copy each file over the one on its host. The node loads it without a restart.');
    });
  withAuthorityOptions(group.command('add-ca'))
    .description("add a new CA to that cluster's truststores; the next `renew` signs with it")
    .argument(...applications)
    .action(async (folders: readonly string[], flags: AuthorityFlags) => {
      const files = await (await steps()).addAuthority(directory(), folders, flags);
      report(
        files.map((file) => ({ file })),
        'Give every host and every application its new truststore. Then run `millrace certificate renew`.',
      );
    });
  group
    .command('remove-ca')
    .description("remove the CAs that have signed no node's certificate from that cluster's truststores")
    .argument(...applications)
    .action(async (folders: readonly string[]) => {
      const files = (await steps()).removeAuthorities(directory(), folders);
      report(
        files.map((file) => ({ file })),
        'If `millrace status --check` passes, give every host and every application its new truststore.',
      );
    });
}

interface Files {
  readonly keyStore: string;
  readonly trustStore: string;
}

/** Writes a file with a private key and its certificate. Throws CommandError if the file exists. */
function issue(directory: string, name: string, hosts: readonly string[]): Files {
  if (!/^[\w@.:-]+$/.test(name) || name === authority) throw new CommandError(`"${name}" is not a valid file name`);
  const keyStore = resolve(directory, `${name.replaceAll(':', '_')}.pem`);
  if (existsSync(keyStore)) throw new CommandError(`${keyStore} already exists`);
  mkdirSync(directory, { recursive: true });
  const { key, certificate } = makeCertificate(loadOrCreateCa(directory), name, hosts);
  writeFileSync(keyStore, `${key}${certificate}`, { mode: readableByOwner });
  return { keyStore, trustStore: resolve(directory, `${authority}.pem`) };
}

function loadOrCreateCa(directory: string): Credentials {
  const [certificatePath, keyPath] = [join(directory, `${authority}.pem`), join(directory, `${authority}.key`)];
  if (existsSync(keyPath)) {
    return { key: readFileSync(keyPath, 'utf8'), certificate: readFileSync(certificatePath, 'utf8') };
  }
  const made = makeAuthority('Authority of a Millrace trial');
  writeFileSync(keyPath, made.key, { mode: readableByOwner });
  writeFileSync(certificatePath, made.certificate);
  return made;
}

function settings({ keyStore, trustStore }: Files): string {
  return [
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${keyStore}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${trustStore}`,
  ].join('\n');
}

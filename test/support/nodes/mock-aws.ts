/**
 * Mocks AWS on loopback: the instance metadata service, the container endpoint, STS, the SSO portal and an empty
 * bucket.
 */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { noCloudCredentials } from './no-cloud-credentials.ts';
import { tempDirFor } from './temp-dir.ts';

type Reply = readonly [status: number, body: string];

const signerOf = ({ headers }: IncomingMessage): string => /Credential=([^/]+)/.exec(headers.authorization ?? '')![1];

/** The ID of each issued access key identifies the service that issued it. */
export class MockAws {
  readonly home: string;
  url = '';
  nowMs = Date.now;
  /** Overrides the container credentials, for use with a real S3 server. */
  taskKeys: Record<string, string> = {};
  /** The ids that were handed out or refused. */
  readonly issued: string[] = [];
  /** The access key and session token of each request to S3. */
  readonly signers: string[] = [];

  private constructor(home: string) {
    this.home = home;
  }

  static async start(t: { after(run: () => void): void }): Promise<MockAws> {
    const aws = new MockAws(tempDirFor(t));
    const server = createServer(async (request, response) => {
      const [status, body] = aws.reply(request, await text(request));
      response.writeHead(status).end(body);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    aws.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return aws;
  }

  /** Environment variables that point every AWS service to this mock, and the AWS config files to `home`. */
  get environment(): Record<string, string> {
    const endpoints = { AWS_ENDPOINT_URL: this.url, AWS_EC2_METADATA_SERVICE_ENDPOINT: this.url };
    return { ...noCloudCredentials, ...endpoints, HOME: this.home, AWS_CONFIG_FILE: join(this.home, 'config') };
  }

  /** Writes a profile that assumes a role with container credentials, which exercises most of the provider. */
  taskWithRole(): Record<string, string> {
    writeFileSync(
      join(this.home, 'config'),
      '[default]\nrole_arn = arn:aws:iam::1:role/kafka\ncredential_source = EcsContainer\n',
    );
    return { ...this.environment, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${this.url}/container` };
  }

  private reply(request: IncomingMessage, body: string): Reply {
    const { headers, method } = request;
    const { pathname } = new URL(request.url!, this.url);
    const roles = '/latest/meta-data/iam/security-credentials/';
    if (pathname === '/latest/api/token') return [200, 'session'];
    if (pathname === roles) return [200, 'broker'];
    if (pathname === `${roles}broker`) return this.json(`instance-${headers['x-aws-ec2-metadata-token']}`);
    if (pathname === '/container') return this.json(`container-${headers.authorization ?? 'task'}`, this.taskKeys);
    if (pathname === '/federation/credentials') {
      const { AccessKeyId: accessKeyId, Expiration } = this.issue(`sso-${headers['x-amz-sso_bearer_token']}`);
      const keys = { accessKeyId, secretAccessKey: 'hush', sessionToken: 'token', expiration: Date.parse(Expiration) };
      return [200, JSON.stringify({ roleCredentials: keys })];
    }
    if (method === 'POST') return this.sts(request, new URLSearchParams(body));
    if (!pathname.startsWith('/bucket')) return [404, ''];
    this.signers.push(`${signerOf(request)} ${headers['x-amz-security-token']}`);
    return [200, '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>'];
  }

  private sts(request: IncomingMessage, form: URLSearchParams): Reply {
    const [action, token] = [form.get('Action'), form.get('WebIdentityToken')?.trim()];
    const keys = this.issue(token === undefined ? `role-of-${signerOf(request)}` : `web-${token}`);
    if (token === 'bad')
      return [400, '<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>'];
    const fields = Object.entries({ ...keys, SessionToken: keys.Token }).map(
      ([name, it]) => `<${name}>${it}</${name}>`,
    );
    const result = `<${action}Result><Credentials>${fields.join('')}</Credentials></${action}Result>`;
    return [200, `<${action}Response>${result}</${action}Response>`];
  }

  private json(id: string, replacements = {}): Reply {
    return [200, JSON.stringify({ ...this.issue(id), ...replacements })];
  }

  private issue(id: string) {
    this.issued.push(id);
    const expiration = new Date(this.nowMs() + 3_600_000).toISOString();
    return { AccessKeyId: id, SecretAccessKey: 'hush', Token: 'token', Expiration: expiration };
  }
}

/** TLS, SASL, principals, tokens. The columns are explained in ../definition-table.ts. */
export const brokerSecurityTable = `
authorizer.class.name | STRING | | non-null string | low | read-only | Set this to org.apache.kafka.metadata.authorizer.StandardAuthorizer to enforce ACLs. If empty, every request is allowed; with any other value, the node refuses to start.
connection.failed.authentication.delay.ms | INT | 100 | [0,...] | low | read-only | The delay before responding to a failed authentication and closing the connection, which slows down password guessing.
connections.max.reauth.ms | LONG | 0 | | medium | read-only | If positive, the maximum lifetime of a SASL session, before which the client must re-authenticate.
delegation.token.expiry.check.interval.ms | LONG | 3600000 | [1,...] | low | read-only | The interval between removals of expired delegation tokens.
delegation.token.expiry.time.ms | LONG | 86400000 | [1,...] | medium | read-only | How long a delegation token is valid before it must be renewed.
delegation.token.max.lifetime.ms | LONG | 604800000 | [1,...] | medium | read-only | The lifetime after which a delegation token can no longer be renewed.
delegation.token.secret.key | PASSWORD | null | | medium | read-only | The secret that signs delegation tokens, identical on all nodes. If unset, tokens are disabled.
principal.builder.class | CLASS | org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder | | medium | per-broker, no effect | A Java plugin that derives principals from connections in Apache Kafka.
sasl.client.callback.handler.class | CLASS | null | | medium | read-only, no effect | The Java callback handler for the node as a SASL client.
sasl.enabled.mechanisms | LIST | GSSAPI | list | medium | per-broker | SASL mechanisms that clients may use; also as listener.name.NAME.sasl.enabled.mechanisms.
sasl.jaas.config | PASSWORD | null | | medium | per-broker | The login module and its options in JAAS format, preferably set as listener.name.NAME.MECHANISM.sasl.jaas.config.
sasl.kerberos.kinit.cmd | STRING | /usr/bin/kinit | | medium | per-broker, no effect | Path of the kinit program.
sasl.kerberos.min.time.before.relogin | LONG | 60000 | | medium | per-broker, no effect | The minimum time between Kerberos logins.
sasl.kerberos.principal.to.local.rules | LIST | DEFAULT | list | medium | per-broker | Rules that map Kerberos principals to short names; the first match applies.
sasl.kerberos.service.name | STRING | null | | medium | per-broker | The service name in the brokers' Kerberos principals, such as kafka in kafka/host@REALM.
sasl.kerberos.ticket.renew.jitter | DOUBLE | 0.05 | | medium | per-broker, no effect | The random jitter added to the ticket renewal time.
sasl.kerberos.ticket.renew.window.factor | DOUBLE | 0.8 | | medium | per-broker, no effect | The fraction of a ticket's lifetime after which it is renewed.
sasl.login.callback.handler.class | CLASS | null | | medium | read-only | The Java callback handler for the SASL login.
sasl.login.class | CLASS | null | | medium | read-only, no effect | The Java class that performs the SASL login.
sasl.login.connect.timeout.ms | INT | null | | low | read-only, no effect | The timeout for connecting to the OAuth provider.
sasl.login.read.timeout.ms | INT | null | | low | read-only, no effect | The timeout for reading from the OAuth provider.
sasl.login.refresh.buffer.seconds | SHORT | 300 | | medium | per-broker, no effect | A credential is refreshed at least this long before it expires.
sasl.login.refresh.min.period.seconds | SHORT | 60 | | medium | per-broker, no effect | The minimum time between credential refreshes.
sasl.login.refresh.window.factor | DOUBLE | 0.8 | | medium | per-broker, no effect | The fraction of a credential's lifetime after which it is refreshed.
sasl.login.refresh.window.jitter | DOUBLE | 0.05 | | medium | per-broker, no effect | The random jitter added to the credential refresh time.
sasl.login.retry.backoff.max.ms | LONG | 10000 | | low | read-only, no effect | The maximum backoff between attempts to reach the OAuth provider.
sasl.login.retry.backoff.ms | LONG | 100 | | low | read-only, no effect | The initial backoff between attempts to reach the OAuth provider, which doubles each time.
sasl.mechanism.controller.protocol | STRING | GSSAPI | | high | read-only | The SASL mechanism for connections to controllers.
sasl.mechanism.inter.broker.protocol | STRING | GSSAPI | | medium | per-broker | SASL mechanism between brokers.
sasl.oauthbearer.allow.unverified.audience | BOOLEAN | false | | medium | read-only | Whether tokens are accepted without a check of their audience.
sasl.oauthbearer.allow.unverified.issuer | BOOLEAN | false | | medium | read-only | Whether tokens are accepted without a check of their issuer.
sasl.oauthbearer.assertion.algorithm | STRING | RS256 | (case insensitive) [ES256, RS256] | medium | read-only, no effect | The signature algorithm of the client assertion sent to the OAuth provider.
sasl.oauthbearer.assertion.claim.aud | STRING | null | | medium | read-only, no effect | The aud claim of the client assertion.
sasl.oauthbearer.assertion.claim.exp.seconds | INT | 300 | [0,...,86400] | low | read-only, no effect | How long the client assertion is valid.
sasl.oauthbearer.assertion.claim.iss | STRING | null | | medium | read-only, no effect | The iss claim of the client assertion.
sasl.oauthbearer.assertion.claim.jti.include | BOOLEAN | false | | medium | read-only, no effect | Whether each assertion gets a unique jti claim.
sasl.oauthbearer.assertion.claim.nbf.seconds | INT | 60 | [0,...,3600] | low | read-only, no effect | How far in the past the nbf claim is set.
sasl.oauthbearer.assertion.claim.sub | STRING | null | | medium | read-only, no effect | The sub claim of the client assertion.
sasl.oauthbearer.assertion.file | STRING | null | | medium | read-only, no effect | A file containing a pre-generated assertion.
sasl.oauthbearer.assertion.private.key.file | STRING | null | | medium | read-only, no effect | The file of the private key that signs client assertions.
sasl.oauthbearer.assertion.private.key.passphrase | PASSWORD | null | | medium | read-only, no effect | The passphrase of the assertion's private key.
sasl.oauthbearer.assertion.template.file | STRING | null | | medium | read-only, no effect | A JSON file with header and claims to start assertions from.
sasl.oauthbearer.client.credentials.client.id | STRING | null | | medium | read-only | Client id for the OAuth client credentials grant.
sasl.oauthbearer.client.credentials.client.secret | PASSWORD | null | | medium | read-only | The client secret for the OAuth client credentials grant.
sasl.oauthbearer.clock.skew.seconds | INT | 30 | | low | read-only | The clock skew allowed when validating a token's times.
sasl.oauthbearer.expected.audience | LIST | | list | high | read-only | The accepted audiences. A token must name at least one.
sasl.oauthbearer.expected.issuer | STRING | null | | high | read-only | The required issuer of tokens.
sasl.oauthbearer.jwks.endpoint.refresh.ms | LONG | 3600000 | | low | read-only | The interval between refreshes of the provider's JWKS.
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms | LONG | 10000 | | low | read-only | The maximum backoff between attempts to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms | LONG | 100 | | low | read-only | The initial backoff between attempts to fetch the JWKS, which doubles each time.
sasl.oauthbearer.jwks.endpoint.url | STRING | null | | medium | read-only | The http, https or file URL of the provider's JWKS.
sasl.oauthbearer.jwt.retriever.class | CLASS | org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever | | medium | read-only, no effect | The Java class that retrieves JWTs.
sasl.oauthbearer.jwt.validator.class | CLASS | org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator | | medium | read-only, no effect | The Java class that validates JWTs.
sasl.oauthbearer.scope | STRING | null | | medium | read-only | The scope to request with a token.
sasl.oauthbearer.scope.claim.name | STRING | scope | | low | read-only, no effect | Claim of a token that holds the scope.
sasl.oauthbearer.sub.claim.name | STRING | sub | | low | read-only | Claim of a token that holds the principal.
sasl.oauthbearer.token.endpoint.url | STRING | null | | medium | read-only | The URL of the provider's token endpoint.
sasl.server.callback.handler.class | CLASS | null | | medium | read-only | The Java callback handler for the server side of a SASL mechanism.
sasl.server.max.receive.size | INT | 524288 | | medium | read-only | The maximum size of a request during SASL authentication.
security.inter.broker.protocol | STRING | PLAINTEXT | [PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL] | medium | read-only | Security protocol between brokers, where inter.broker.listener.name is not set.
security.providers | STRING | null | | low | read-only, no effect | Java security providers in Apache Kafka.
ssl.allow.dn.changes | BOOLEAN | false | | low | read-only | Whether a changed certificate may have another distinguished name.
ssl.allow.san.changes | BOOLEAN | false | | low | read-only | Whether a changed certificate may lack alternative names that the old one had.
ssl.cipher.suites | LIST | | list | medium | per-broker | Cipher suites that may be negotiated; empty means the default set.
ssl.client.auth | STRING | none | [required, requested, none] | medium | per-broker | Whether client certificates are required, requested (optional) or not used (none).
ssl.enabled.protocols | LIST | TLSv1.2,TLSv1.3 | list | medium | per-broker | The enabled TLS versions: TLSv1.2 and TLSv1.3. Older versions are not supported.
ssl.endpoint.identification.algorithm | STRING | https | | low | per-broker | How the node verifies server hostnames as a client; empty disables verification.
ssl.engine.factory.class | CLASS | null | | low | per-broker, no effect | The Java class that creates TLS engines.
ssl.key.password | PASSWORD | null | | medium | per-broker | Password of the private key.
ssl.keymanager.algorithm | STRING | SunX509 | | medium | per-broker, no effect | Key manager algorithm of the Java platform.
ssl.keystore.certificate.chain | PASSWORD | null | | medium | per-broker | Certificate chain in PEM form, for ssl.keystore.key.
ssl.keystore.key | PASSWORD | null | | medium | per-broker | Private key in PEM form, in place of a file.
ssl.keystore.location | STRING | null | | medium | per-broker | File of the keystore. A changed file is reloaded within seconds, and new connections get the new certificate.
ssl.keystore.password | PASSWORD | null | | medium | per-broker | Password of the keystore.
ssl.keystore.type | STRING | JKS | | medium | per-broker, no effect | The file format in Apache Kafka. Millrace detects PEM, PKCS#12, JKS and JCEKS from the content.
ssl.principal.mapping.rules | STRING | DEFAULT | | low | read-only | Rules that map a certificate's distinguished name to a principal name; the first match applies.
ssl.protocol | STRING | TLSv1.3 | | medium | per-broker, no effect | The protocol used to create Java's SSLContext.
ssl.provider | STRING | null | | medium | per-broker, no effect | Security provider of the Java platform.
ssl.secure.random.implementation | STRING | null | | low | per-broker, no effect | Random source of the Java platform.
ssl.trustmanager.algorithm | STRING | PKIX | | medium | per-broker, no effect | Trust manager algorithm of the Java platform.
ssl.truststore.certificates | PASSWORD | null | | medium | per-broker | Trusted certificates in PEM form, in place of a file.
ssl.truststore.location | STRING | null | | medium | per-broker | The truststore file, which is reloaded within seconds of a change. If unset, Node's public CAs are trusted.
ssl.truststore.password | PASSWORD | null | | medium | per-broker | Password of the truststore.
ssl.truststore.type | STRING | JKS | | medium | per-broker, no effect | The file format in Apache Kafka. Millrace detects PEM, PKCS#12, JKS and JCEKS from the content.
`;

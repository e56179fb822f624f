/* The OpenSSL functions that tls.c uses. Node exports them, and they have not changed since OpenSSL 3.0. */
#pragma once
#include <stddef.h>

typedef struct ssl_st SSL;
typedef struct ssl_ctx_st SSL_CTX;
typedef struct bio_st BIO;
typedef struct evp_pkey_st EVP_PKEY;
typedef struct x509_store_st X509_STORE;
typedef struct x509_st X509;
typedef struct x509_store_ctx_st X509_STORE_CTX;

#define optional extern __attribute__((weak))
optional unsigned int OPENSSL_version_major(void);
optional SSL *SSL_new(SSL_CTX *context);
optional void SSL_free(SSL *ssl);
optional int SSL_set_fd(SSL *ssl, int fd);
optional void SSL_set_accept_state(SSL *ssl);
optional void SSL_set_connect_state(SSL *ssl);
optional long SSL_get_verify_result(const SSL *ssl);
optional const char *X509_verify_cert_error_string(long result);
optional void SSL_set_verify(SSL *ssl, int mode, int (*verify)(int, X509_STORE_CTX *));
optional int SSL_do_handshake(SSL *ssl);
optional int SSL_read(SSL *ssl, void *into, int length);
optional int SSL_write(SSL *ssl, const void *from, int length);
optional int SSL_has_pending(const SSL *ssl);
optional int SSL_shutdown(SSL *ssl);
optional int SSL_get_error(const SSL *ssl, int result);
optional long SSL_ctrl(SSL *ssl, int command, long number, void *pointer);
optional void SSL_set_read_ahead(SSL *ssl, int yes);
optional void SSL_set_default_read_buffer_len(SSL *ssl, size_t length);
optional X509 *SSL_get1_peer_certificate(const SSL *ssl);
optional const void *TLS_method(void);
optional SSL_CTX *SSL_CTX_new(const void *method);
optional void SSL_CTX_free(SSL_CTX *context);
optional long SSL_CTX_ctrl(SSL_CTX *context, int command, long number, void *pointer);
optional unsigned long SSL_CTX_set_options(SSL_CTX *context, unsigned long options);
optional int SSL_CTX_set_cipher_list(SSL_CTX *context, const char *names);
optional int SSL_CTX_set_ciphersuites(SSL_CTX *context, const char *names);
optional int SSL_CTX_use_certificate(SSL_CTX *context, X509 *certificate);
optional int SSL_CTX_use_PrivateKey(SSL_CTX *context, EVP_PKEY *key);
optional int SSL_CTX_check_private_key(const SSL_CTX *context);
optional int SSL_CTX_add_client_CA(SSL_CTX *context, X509 *certificate);
optional X509_STORE *SSL_CTX_get_cert_store(const SSL_CTX *context);
optional int X509_STORE_add_cert(X509_STORE *store, X509 *certificate);
optional int X509_STORE_set_flags(X509_STORE *store, unsigned long flags);
optional BIO *BIO_new_mem_buf(const void *bytes, int length);
optional int BIO_free(BIO *bio);
optional X509 *PEM_read_bio_X509(BIO *bio, X509 **into, void *password, void *data);
optional EVP_PKEY *PEM_read_bio_PrivateKey(BIO *bio, EVP_PKEY **into, void *password, void *data);
optional void EVP_PKEY_free(EVP_PKEY *key);
optional int i2d_X509(const X509 *certificate, unsigned char **into);
optional void X509_free(X509 *certificate);
optional unsigned long ERR_peek_last_error(void);
optional void ERR_clear_error(void);
optional const char *ERR_reason_error_string(unsigned long error);

/* Makes OpenSSL accept the certificate chains that Java accepts, and remembers which certificate it refused. */
#pragma once
#include "node-openssl.h"
#include "tls-revocation.h"

enum { not_yet_valid = 9, has_expired = 10, invalid_purpose = 26, may_not_sign = 32, key_too_small = 66 };
enum { unknown_critical_extension = 34 };
enum { has_netscape_type = 0x8, digital_signature = 0x80, any_purpose = 0x100 };
/* Java's minimums. OpenSSL's security level 1, which admits RSA with 1,024 bits, admits somewhat shorter keys too. */
enum { min_curve_bits = 224, min_modulus_bits = 1024 };
enum { key_rsa = 6, key_dsa = 116, key_rsa_pss = 912 };
enum { subject_bytes = 160 };

/* The subject of the certificate that this thread refused last. */
static _Thread_local char refused_subject[subject_bytes];

/*
 * OpenSSL takes the first CA with the issuer's name, and does not try another if the signature is wrong. During a
 * rotation two CAs may share a name, and a certificate need not identify the key of its issuer.
 */
static int is_issued_by(X509_STORE_CTX *chain, X509 *certificate, X509 *issuer) {
  (void)chain;
  int result = X509_check_issued(issuer, certificate);
  /* The key usage of a CA is verified later, and a trusted self-signed certificate needs none. */
  if (result != 0 && result != may_not_sign) return 0;
  if (X509_cmp(issuer, certificate) == 0) return 1;
  ERR_set_mark();
  EVP_PKEY *key = X509_get0_pubkey(issuer);
  int is_signed = key != NULL && X509_verify(certificate, key) == 1;
  ERR_pop_to_mark();
  return is_signed;
}

static int is_for_any_purpose(X509 *certificate) {
  return (X509_get_extended_key_usage(certificate) & any_purpose) != 0 &&
         (X509_get_key_usage(certificate) & digital_signature) != 0 &&
         (X509_get_extension_flags(certificate) & has_netscape_type) == 0;
}

static int is_no_error_in_java(X509_STORE_CTX *chain) {
  int error = X509_STORE_CTX_get_error(chain);
  int depth = X509_STORE_CTX_get_error_depth(chain);
  /* Java checks the extended key usage of the peer's own certificate only, and accepts anyExtendedKeyUsage. */
  if (error == invalid_purpose) return depth > 0 || is_for_any_purpose(X509_STORE_CTX_get_current_cert(chain));
  return error == unknown_critical_extension && depth >= X509_STORE_CTX_get_num_untrusted(chain);
}

static int judge(int is_good, X509_STORE_CTX *chain) {
  if (is_good) return 1;
  if (is_no_error_in_java(chain) || is_harmless_list_error(chain)) {
    X509_STORE_CTX_set_error(chain, 0);
    return 1;
  }
  const X509 *certificate = X509_STORE_CTX_get_current_cert(chain);
  refused_subject[0] = 0;
  if (certificate != NULL) X509_NAME_oneline(X509_get_subject_name(certificate), refused_subject, subject_bytes);
  return 0;
}

static int is_long_enough(const EVP_PKEY *key) {
  if (key == NULL) return 0;
  int type = EVP_PKEY_get_base_id(key);
  int has_modulus = type == key_rsa || type == key_rsa_pss || type == key_dsa;
  return EVP_PKEY_get_bits(key) >= (has_modulus ? min_modulus_bits : min_curve_bits);
}

/* Java does not look at the dates of a certificate that is in the trust store. */
static int judge_allowing_weak(int is_good, X509_STORE_CTX *chain) {
  if (is_good) {
    if (is_long_enough(X509_get0_pubkey(X509_STORE_CTX_get_current_cert(chain)))) return 1;
    X509_STORE_CTX_set_error(chain, key_too_small);
    return judge(0, chain);
  }
  int error = X509_STORE_CTX_get_error(chain);
  int is_trusted = X509_STORE_CTX_get_error_depth(chain) >= X509_STORE_CTX_get_num_untrusted(chain);
  if (!is_trusted || (error != has_expired && error != not_yet_valid)) return judge(0, chain);
  X509_STORE_CTX_set_error(chain, 0);
  return 1;
}

/* Call this before a key is added, which must meet the security level too. */
static void verify_like_java(SSL_CTX *context, int allows_weak) {
  X509_STORE *store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_check_issued(store, is_issued_by);
  X509_STORE_set_verify_cb(store, allows_weak ? judge_allowing_weak : judge);
  if (allows_weak) SSL_CTX_set_security_level(context, 1);
}

static int verify_with_lists(X509_STORE_CTX *chain, void *data) {
  (void)data;
  if (step_source != NULL) step_lists = take_lists(step_source, 1);
  /* Without its lists, OpenSSL refuses the chain. */
  if (are_whole(step_lists)) X509_STORE_CTX_set0_crls(chain, step_lists.complete);
  int is_good = X509_verify_cert(chain) == 1;
  int depth = is_good ? find_revoked(chain) : -1;
  if (depth >= 0) {
    X509 *certificate = OPENSSL_sk_value(X509_STORE_CTX_get0_chain(chain), depth);
    X509_STORE_CTX_set_error(chain, is_revoked);
    X509_NAME_oneline(X509_get_subject_name(certificate), refused_subject, subject_bytes);
  }
  X509_STORE_CTX_set0_crls(chain, NULL);
  free_lists(step_lists);
  step_lists = (Lists){0};
  return is_good && depth < 0;
}

static void check_revocations(SSL_CTX *context) {
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), check_lists | check_whole_chain);
  SSL_CTX_set_cert_verify_callback(context, verify_with_lists, NULL);
}

/*
 * Checks clients' certificates against revocation lists. A long list takes a second to parse and tens of megabytes, so
 * all threads share one parsed copy, and only libuv's pool parses, searches and frees it.
 */
#pragma once
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "node-openssl.h"

enum { no_list = 3, list_signature_failure = 8, list_not_yet_valid = 11, list_has_expired = 12, is_revoked = 23 };
enum { no_list_issuer = 33, different_list_scope = 44 };
enum { check_lists = 0x4, check_whole_chain = 0x8, is_self_signed = 0x2000, delta_indicator = 140 };
/* The results of X509_CRL_get0_by_cert. */
enum { entry_revokes = 1, entry_releases = 2 };
enum { digest_bytes = 32 };

/* The lists of one file. OpenSSL applies a delta list only if an extension announces it, so it gets only `complete`. */
typedef struct {
  OPENSSL_STACK *complete, *deltas;
} Lists;

/* What a step in the pool is given. `key` is the digest of the file's path, followed by that of `der`. */
typedef struct {
  const unsigned char *key, *der;
  size_t length;
  int32_t max_ahead_seconds;
} ListSource;

/* A file has two parsed versions, the last used one first, so that checking a new one does not evict the one in use. */
typedef struct ListFile {
  struct ListFile *next;
  unsigned char path[digest_bytes];
  struct ListVersion {
    unsigned char digest[digest_bytes];
    Lists lists;
  } versions[2];
} ListFile;
static pthread_mutex_t list_files_lock = PTHREAD_MUTEX_INITIALIZER;
static ListFile *list_files;

/* Set while this thread runs a handshake step of a listener that has lists. */
static _Thread_local const ListSource *step_source;
/* Set while this thread verifies a chain against them. */
static _Thread_local Lists step_lists;

static void free_list(void *list) { X509_CRL_free(list); }
static void *share_list(const void *list) { return X509_CRL_up_ref((X509_CRL *)list) == 1 ? (void *)list : NULL; }

static void free_lists(Lists lists) {
  OPENSSL_sk_pop_free(lists.complete, free_list);
  OPENSSL_sk_pop_free(lists.deltas, free_list);
}

static int are_whole(Lists lists) { return lists.complete != NULL && lists.deltas != NULL; }

static Lists share_lists(Lists lists) {
  return (Lists){OPENSSL_sk_deep_copy(lists.complete, share_list, free_list),
                 OPENSSL_sk_deep_copy(lists.deltas, share_list, free_list)};
}

/* Parses lists in DER that follow each other. The result is not whole if one of them is malformed. */
static Lists parse_lists(const unsigned char *at, size_t length) {
  Lists lists = {OPENSSL_sk_new_null(), OPENSSL_sk_new_null()};
  int is_good = are_whole(lists);
  for (const unsigned char *end = at + length; is_good && at < end;) {
    X509_CRL *list = d2i_X509_CRL(NULL, &at, end - at);
    int is_delta = list != NULL && X509_CRL_get_ext_by_NID(list, delta_indicator, -1) >= 0;
    is_good = list != NULL && OPENSSL_sk_push(is_delta ? lists.deltas : lists.complete, list) > 0;
    if (!is_good) X509_CRL_free(list);
  }
  if (is_good) return lists;
  free_lists(lists);
  return (Lists){0};
}

/* Call this with the lock. Returns NULL if there is no memory. */
static ListFile *list_file(const unsigned char *path) {
  ListFile *file = list_files;
  while (file != NULL && memcmp(file->path, path, digest_bytes) != 0) file = file->next;
  if (file != NULL || (file = calloc(1, sizeof *file)) == NULL) return file;
  memcpy(file->path, path, digest_bytes);
  file->next = list_files;
  return list_files = file;
}

/* Returns the parsed lists, which the caller frees. Only a handshake, which sets `is_in_use`, changes the order. */
static Lists take_lists(const ListSource *source, int is_in_use) {
  const unsigned char *digest = source->key + digest_bytes;
  Lists taken = {0}, evicted = {0};
  pthread_mutex_lock(&list_files_lock);
  ListFile *file = list_file(source->key);
  for (int i = 0; file != NULL && i < 2; i++) {
    struct ListVersion found = file->versions[i];
    if (!are_whole(found.lists) || memcmp(found.digest, digest, digest_bytes) != 0) continue;
    taken = share_lists(found.lists);
    if (is_in_use) {
      file->versions[i] = file->versions[0];
      file->versions[0] = found;
    }
    break;
  }
  pthread_mutex_unlock(&list_files_lock);
  if (file == NULL || are_whole(taken)) return taken;
  free_lists(taken);
  taken = parse_lists(source->der, source->length);
  if (!are_whole(taken)) return taken;
  pthread_mutex_lock(&list_files_lock);
  evicted = file->versions[1].lists;
  file->versions[1].lists = share_lists(taken);
  memcpy(file->versions[1].digest, digest, digest_bytes);
  pthread_mutex_unlock(&list_files_lock);
  free_lists(evicted);
  return taken;
}

static int is_anchor(X509_STORE_CTX *chain, int depth) {
  return depth == OPENSSL_sk_num(X509_STORE_CTX_get0_chain(chain)) - 1;
}

/* Two CAs may share a name and serial numbers, so a list counts only if the certificate's own issuer has signed it. */
static int is_of_issuer(X509_STORE_CTX *chain, int depth, X509_CRL *list) {
  OPENSSL_STACK *certificates = X509_STORE_CTX_get0_chain(chain);
  if (!is_anchor(chain, depth))
    return X509_CRL_verify(list, X509_get0_pubkey(OPENSSL_sk_value(certificates, depth + 1))) == 1;
  X509 *issuer = NULL;
  /* The issuer of a trusted intermediate CA may be unknown. The list is then believed, because it can only refuse. */
  if (X509_STORE_CTX_get1_issuer(&issuer, chain, OPENSSL_sk_value(certificates, depth)) != 1) return 1;
  int is_signed = X509_CRL_verify(list, X509_get0_pubkey(issuer)) == 1;
  X509_free(issuer);
  return is_signed;
}

static int is_too_far_ahead(const X509_CRL *list) {
  time_t latest = time(NULL) + step_source->max_ahead_seconds;
  return X509_cmp_time(X509_CRL_get0_lastUpdate(list), &latest) >= 0;
}

static int is_older(const X509_CRL *list, const X509_CRL *other) {
  return ASN1_TIME_compare(X509_CRL_get0_lastUpdate(list), X509_CRL_get0_lastUpdate(other)) < 0;
}

/* The newest of the lists that have an entry of this kind for the certificate at `depth`, or NULL. */
static X509_CRL *list_with_entry(X509_STORE_CTX *chain, int depth, OPENSSL_STACK *lists, int kind) {
  X509 *certificate = OPENSSL_sk_value(X509_STORE_CTX_get0_chain(chain), depth);
  X509_CRL *found = NULL;
  ERR_set_mark();
  for (int i = 0; i < OPENSSL_sk_num(lists); i++) {
    X509_CRL *list = OPENSSL_sk_value(lists, i);
    X509_REVOKED *entry;
    const ASN1_TIME *end = X509_CRL_get0_nextUpdate(list);
    /* A list that has expired or is not valid yet revokes, but does not release a certificate from its hold. */
    if (kind == entry_releases && ((end != NULL && X509_cmp_time(end, NULL) <= 0) || is_too_far_ahead(list))) continue;
    if (found != NULL && is_older(list, found)) continue;
    if (X509_CRL_get0_by_cert(list, &entry, certificate) == kind && is_of_issuer(chain, depth, list)) found = list;
  }
  ERR_pop_to_mark();
  return found;
}

/* A certificate may be revoked again after its hold has ended, so only a delta list that is not older ends it. */
static int is_released(X509_STORE_CTX *chain, int depth) {
  X509_CRL *releasing = list_with_entry(chain, depth, step_lists.deltas, entry_releases);
  X509_CRL *revoking = releasing == NULL ? NULL : list_with_entry(chain, depth, step_lists.complete, entry_revokes);
  return revoking != NULL && !is_older(releasing, revoking);
}

/* Whether OpenSSL's complaint about a list is no reason to refuse the client. */
static int is_harmless_list_error(X509_STORE_CTX *chain) {
  if (!are_whole(step_lists)) return 0;
  int error = X509_STORE_CTX_get_error(chain);
  int depth = X509_STORE_CTX_get_error_depth(chain);
  if (error == is_revoked) return is_released(chain, depth);
  if (error == list_not_yet_valid && !is_too_far_ahead(X509_STORE_CTX_get0_current_crl(chain))) return 1;
  /* As in Java, the trusted certificate at the end of the chain needs no list. */
  return is_anchor(chain, depth) &&
         (error == no_list || error == no_list_issuer || error == different_list_scope ||
          error == list_signature_failure || error == list_not_yet_valid || error == list_has_expired);
}

/* Returns the depth of a certificate that is revoked where OpenSSL does not look, or -1. */
static int find_revoked(X509_STORE_CTX *chain) {
  OPENSSL_STACK *certificates = X509_STORE_CTX_get0_chain(chain);
  for (int depth = 0; depth < OPENSSL_sk_num(certificates); depth++) {
    if (list_with_entry(chain, depth, step_lists.deltas, entry_revokes) != NULL) return depth;
    int is_root = (X509_get_extension_flags(OPENSSL_sk_value(certificates, depth)) & is_self_signed) != 0;
    if (is_anchor(chain, depth) && !is_root && list_with_entry(chain, depth, step_lists.complete, entry_revokes) != NULL &&
        !is_released(chain, depth))
      return depth;
  }
  return -1;
}

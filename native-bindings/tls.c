/*
 * TLS for one thread's sockets (engine/io/net/native-tls.ts). It decrypts into and encrypts from the caller's buffers,
 * whereas Node's streams copy each byte several times and call JavaScript for every 16 KB.
 */
#define NAPI_VERSION 8
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <node_api.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "addon.h"
#include "node-openssl.h"
#include "tls-revocation.h"
#include "tls-sender.h"
#include "tls-trust.h"

enum { control_mode = 33, control_cache_mode = 44, control_min = 123, control_max = 124, control_chain = 89 };
enum { no_compression = 1 << 17, no_tickets = 1 << 14, server_preference = 1 << 22, no_renegotiation = 1 << 30 };
enum { control_automatic_dh = 118, sent_close_notify = 1 };
enum { control_server_name = 55, verify_peer = 1, partial_chain = 0x80000 };
enum { partial_writes = 1, moving_buffers = 2 };
enum { error_none, error_ssl, error_want_read, error_want_write, error_lookup, error_system, error_closed };
/* The read buffer fits several records, to save system calls. */
enum { read_buffer_bytes = 4 * (record_bytes + record_overhead_bytes) };
/* How many of a thread's connections keep their buffers, about 85 KB each, between calls. */
enum { max_buffered = 64 };
enum { reason_bytes = 160 + subject_bytes };
/* Result codes. System errors are returned as a negative errno. */
enum { wants_read = 1, wants_write = 2, failed = -EPROTO };

typedef struct {
  SSL **connections; /* by slot */
  int slots;
  SSL *buffered[max_buffered]; /* the connections that keep their buffers, replaced in turn */
  int next_buffered;
  Batch batch;
  char gathered[record_bytes];
  char reason[reason_bytes];
} Tls;

/*
 * A connection that is moving to another thread, identified by its descriptor's offer number (descriptors.c), which is
 * never reused. If the owning thread exits before the offer is taken, the offer is freed.
 */
typedef struct Offer {
  struct Offer *next;
  const Tls *owner;
  int64_t number;
  SSL *ssl;
} Offer;
static pthread_mutex_t offers_lock = PTHREAD_MUTEX_INITIALIZER;
static Offer *offers;

static void add_offer(Offer *offer) {
  pthread_mutex_lock(&offers_lock);
  offer->next = offers;
  offers = offer;
  pthread_mutex_unlock(&offers_lock);
}

/* Removes the offer with this number, or any offer of this owner; NULL if there is none */
static Offer *remove_offer(int64_t wanted, const Tls *owner) {
  pthread_mutex_lock(&offers_lock);
  Offer **at = &offers;
  while (*at != NULL && (*at)->number != wanted && (*at)->owner != owner) at = &(*at)->next;
  Offer *offer = *at;
  if (offer != NULL) *at = offer->next;
  pthread_mutex_unlock(&offers_lock);
  return offer;
}

static void free_offer(Offer *offer) {
  SSL_free(offer->ssl);
  free(offer);
}

static void release(napi_env env, void *data, void *hint) {
  (void)env;
  (void)hint;
  Tls *tls = data;
  for (Offer *offer; (offer = remove_offer(-1, tls)) != NULL;) free_offer(offer);
  for (int slot = 0; slot < tls->slots; slot++)
    if (tls->connections[slot] != NULL) SSL_free(tls->connections[slot]);
  free(tls->connections);
  free(tls);
}

/* Reads the arguments, the first of which is a slot. Returns that slot's connection, or NULL. */
static SSL *begin(napi_env env, napi_callback_info info, napi_value *given, size_t count, Tls **tls) {
  void *data = NULL;
  size_t got = count;
  int32_t slot;
  if (napi_get_cb_info(env, info, &got, given, NULL, NULL) != napi_ok || got < count ||
      napi_get_instance_data(env, &data) != napi_ok || napi_get_value_int32(env, given[0], &slot) != napi_ok)
    return NULL;
  *tls = data;
  return slot < 0 || slot >= (*tls)->slots ? NULL : (*tls)->connections[slot];
}

/*
 * Lets a connection that is about to read or write keep its buffers, in place of the one that has kept them longest.
 * Busy connections thus allocate nothing, and any number of idle ones cost no more than `max_buffered`.
 */
static void keep_buffers(Tls *tls, SSL *ssl) {
  for (int i = 0; i < max_buffered; i++)
    if (tls->buffered[i] == ssl) return;
  SSL **place = &tls->buffered[tls->next_buffered];
  /* OpenSSL keeps a buffer that still holds data. Its connection returns here when it continues. */
  if (*place != NULL) SSL_free_buffers(*place);
  *place = ssl;
  tls->next_buffered = (tls->next_buffered + 1) % max_buffered;
}

/* Empties a slot, whose connection is closed or passed to another thread. */
static void vacate(Tls *tls, int slot) {
  for (int i = 0; i < max_buffered; i++)
    if (tls->buffered[i] == tls->connections[slot]) tls->buffered[i] = NULL;
  tls->connections[slot] = NULL;
}

/* Maps an OpenSSL result to wants_read, wants_write, 0 if the peer has closed, or a negative errno. */
static int outcome(char why[reason_bytes], SSL *ssl, int result) {
  int error = errno;
  switch (SSL_get_error(ssl, result)) {
    case error_want_read:
      return wants_read;
    case error_want_write:
      return wants_write;
    case error_closed:
      return 0;
    case error_system:
      /* An errno of 0 means that the peer closed the connection without a close_notify alert. */
      return error == 0 ? 0 : -error;
    default: {
      const char *reason = ERR_reason_error_string(ERR_peek_last_error());
      long verified = SSL_get_verify_result(ssl);
      if (reason == NULL) reason = "unknown reason";
      if (verified == 0) snprintf(why, reason_bytes, "%s", reason);
      else snprintf(why, reason_bytes, "%s: %s (%s)", reason, X509_verify_cert_error_string(verified), refused_subject);
      if (strcmp(why, "unexpected eof while reading") == 0) return 0;
      return failed;
    }
  }
}

static void release_context(napi_env env, void *context, void *hint) {
  (void)env;
  (void)hint;
  SSL_CTX_free(context);
}

/* Loads PEM certificates, either as trust anchors or as this side's certificate and chain. */
static int add_certificates(SSL_CTX *context, const char *pem, int are_trusted) {
  BIO *bio = BIO_new_mem_buf(pem, -1);
  int count = 0, is_good = bio != NULL;
  while (is_good) {
    X509 *certificate = PEM_read_bio_X509(bio, NULL, NULL, NULL);
    if (certificate == NULL) break;
    if (are_trusted)
      is_good = X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate) == 1 &&
                SSL_CTX_add_client_CA(context, certificate) == 1;
    else if (count == 0) is_good = SSL_CTX_use_certificate(context, certificate) == 1;
    /* The argument 1 makes the chain take its own reference to the certificate. */
    else is_good = SSL_CTX_ctrl(context, control_chain, 1, certificate) == 1;
    X509_free(certificate);
    count++;
  }
  if (bio != NULL) BIO_free(bio);
  return is_good && count > 0;
}

static int add_key(SSL_CTX *context, const char *pem) {
  BIO *bio = BIO_new_mem_buf(pem, -1);
  EVP_PKEY *key = bio == NULL ? NULL : PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL);
  int is_good = key != NULL && SSL_CTX_use_PrivateKey(context, key) == 1 && SSL_CTX_check_private_key(context) == 1;
  if (key != NULL) EVP_PKEY_free(key);
  if (bio != NULL) BIO_free(bio);
  return is_good;
}

static int is_known(void) {
  return OPENSSL_version_major != NULL && OPENSSL_version_major() == 3 && SSL_CTX_new != NULL &&
         X509_STORE_set_check_issued != NULL && X509_STORE_CTX_get_num_untrusted != NULL &&
         BIO_meth_new != NULL && SSL_free_buffers != NULL && SSL_CTX_set_num_tickets != NULL &&
         SSL_get1_peer_certificate != NULL && SSL_set_default_read_buffer_len != NULL &&
         TLS_method != NULL && SSL_set_connect_state != NULL && SSL_get_verify_result != NULL &&
         X509_verify_cert_error_string != NULL && SSL_CTX_set_ciphersuites != NULL && PEM_read_bio_PrivateKey != NULL &&
         SSL_CTX_set_cert_verify_callback != NULL && d2i_X509_CRL != NULL && X509_CRL_get0_by_cert != NULL &&
         X509_STORE_CTX_get0_current_crl != NULL && X509_STORE_CTX_get1_issuer != NULL && OPENSSL_sk_deep_copy != NULL &&
         ASN1_TIME_compare != NULL;
}

/* isKnown(): 1 if Node has an OpenSSL that this file can use */
static napi_value call_is_known(napi_env env, napi_callback_info info) {
  (void)info;
  return number(env, is_known());
}

/*
 * context(key, chain, trusted, ciphers, suites, min, max, allowsWeak, checksRevocations): creates an SSL_CTX for
 * connections to share. The key and certificates are in PEM. `trusted` may be empty for a server, and `key` for a client.
 * Returns null if this OpenSSL version is unsupported or rejects the settings.
 */
static napi_value call_context(napi_env env, napi_callback_info info) {
  napi_value given[9], value;
  size_t count = 9;
  int32_t versions[2];
  bool allows_weak, checks_revocations;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < 9 ||
      napi_get_value_bool(env, given[8], &checks_revocations) != napi_ok ||
      napi_get_value_bool(env, given[7], &allows_weak) != napi_ok ||
      napi_get_value_int32(env, given[5], &versions[0]) != napi_ok ||
      napi_get_value_int32(env, given[6], &versions[1]) != napi_ok)
    return refuse(env, "context takes five texts, two versions and two flags");
  char *texts[5];
  int is_good = is_known();
  for (int i = 0; i < 5; i++) is_good &= (texts[i] = take_text(env, given[i])) != NULL;
  SSL_CTX *context = is_good ? SSL_CTX_new(TLS_method()) : NULL;
  if (context != NULL) {
    ERR_clear_error();
    SSL_CTX_set_options(context, no_compression | no_tickets | server_preference | no_renegotiation);
    SSL_CTX_ctrl(context, control_cache_mode, 0, NULL);
    /* Despite `no_tickets`, TLS 1.3 would send tickets that refer to the disabled cache. */
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_ctrl(context, control_automatic_dh, 1, NULL);
    verify_like_java(context, allows_weak);
    if (checks_revocations) check_revocations(context);
    is_good = SSL_CTX_ctrl(context, control_min, versions[0], NULL) == 1 &&
              SSL_CTX_ctrl(context, control_max, versions[1], NULL) == 1 &&
              (texts[3][0] == 0 || SSL_CTX_set_cipher_list(context, texts[3]) == 1) &&
              (texts[4][0] == 0 || SSL_CTX_set_ciphersuites(context, texts[4]) == 1) &&
              (texts[0][0] == 0 || (add_certificates(context, texts[1], 0) && add_key(context, texts[0]))) &&
              (texts[2][0] == 0 || add_certificates(context, texts[2], 1));
    if (is_good) X509_STORE_set_flags(SSL_CTX_get_cert_store(context), partial_chain);
    ERR_clear_error();
  }
  for (int i = 0; i < 5; i++) free(texts[i]);
  if (context != NULL && is_good && napi_create_external(env, context, release_context, NULL, &value) == napi_ok)
    return value;
  if (context != NULL) SSL_CTX_free(context);
  return napi_get_null(env, &value) == napi_ok ? value : NULL;
}

/* Grows the connection table to include `slot`. Returns false if allocation fails. */
static int make_slot(Tls *tls, int slot) {
  if (slot < tls->slots) return 1;
  int slots = slot < 64 ? 64 : slot * 2;
  SSL **connections = realloc(tls->connections, (size_t)slots * sizeof *connections);
  if (connections == NULL) return 0;
  memset(connections + tls->slots, 0, (size_t)(slots - tls->slots) * sizeof *connections);
  tls->connections = connections;
  tls->slots = slots;
  return 1;
}

/*
 * accept(slot, fd, context, verify) and connect(slot, fd, context, serverName) start TLS as a server and as a client.
 * The caller still owns the descriptor. A client always verifies the server's chain.
 */
static napi_value accept_or_connect(napi_env env, napi_callback_info info, int is_client) {
  napi_value given[4];
  size_t count = 4;
  int32_t slot, fd, verify = verify_peer;
  char name[256] = "";
  void *context, *data;
  if (napi_get_cb_info(env, info, &count, given, NULL, NULL) != napi_ok || count < 4 ||
      napi_get_instance_data(env, &data) != napi_ok || napi_get_value_int32(env, given[0], &slot) != napi_ok ||
      slot < 0 || napi_get_value_int32(env, given[1], &fd) != napi_ok ||
      napi_get_value_external(env, given[2], &context) != napi_ok ||
      (is_client ? napi_get_value_string_utf8(env, given[3], name, sizeof name, NULL)
                 : napi_get_value_int32(env, given[3], &verify)) != napi_ok)
    return refuse(env, "accept and connect take a slot, a descriptor, a context, and how to verify or a server name");
  Tls *tls = data;
  if (!make_slot(tls, slot)) return number(env, -ENOMEM);
  if (tls->connections[slot] != NULL) return refuse(env, "the slot is taken");
  ERR_clear_error();
  SSL *ssl = SSL_new(context);
  if (ssl == NULL) return number(env, -ENOMEM);
  if (!use_descriptor(ssl, fd) || (name[0] != 0 && SSL_ctrl(ssl, control_server_name, 0, name) != 1)) {
    SSL_free(ssl);
    return number(env, -ENOMEM);
  }
  if (is_client) SSL_set_connect_state(ssl);
  else SSL_set_accept_state(ssl);
  SSL_set_verify(ssl, verify, NULL);
  SSL_ctrl(ssl, control_mode, partial_writes | moving_buffers, NULL);
  /* OpenSSL reads this length only when keys change, so it must be set before the handshake. */
  SSL_set_default_read_buffer_len(ssl, read_buffer_bytes);
  SSL_set_read_ahead(ssl, 1);
  tls->connections[slot] = ssl;
  return number(env, 0);
}

static napi_value call_accept(napi_env env, napi_callback_info info) { return accept_or_connect(env, info, 0); }
static napi_value call_connect(napi_env env, napi_callback_info info) { return accept_or_connect(env, info, 1); }

/* SSL_get_error needs an empty error queue. Peeking at the queue is much cheaper than clearing it. */
static void clear_errors(void) {
  if (ERR_peek_last_error() != 0) ERR_clear_error();
  errno = 0;
}

/* Returns 0 when the handshake is done, wants_read, wants_write, or a negative error. */
static int continue_handshake(SSL *ssl, char why[reason_bytes]) {
  clear_errors();
  int result = SSL_do_handshake(ssl);
  if (result == 1) {
    SSL_free_buffers(ssl);
    return 0;
  }
  int found = outcome(why, ssl, result);
  return found == 0 ? -ECONNRESET : found;
}

/* handshake(slot) */
static napi_value call_handshake(napi_env env, napi_callback_info info) {
  napi_value given[1];
  Tls *tls;
  SSL *ssl = begin(env, info, given, 1, &tls);
  if (ssl == NULL) return refuse(env, "handshake takes a slot in use");
  return number(env, continue_handshake(ssl, tls->reason));
}

/*
 * One handshake step in libuv's pool, or without `ssl` the parsing of revocation lists. An exiting thread waits for its
 * pending steps before closing their sockets.
 */
typedef struct {
  napi_async_work work;
  napi_ref done;
  napi_ref lists; /* keeps the bytes of `source` alive; NULL without revocation lists */
  ListSource source;
  Tls *tls;
  SSL *ssl;
  int32_t slot;
  int result;
  char reason[reason_bytes];
} Step;

static void run_step(napi_env env, void *data) {
  (void)env;
  Step *step = data;
  if (step->ssl == NULL) {
    Lists lists = take_lists(&step->source, 0);
    step->result = are_whole(lists) ? 0 : failed;
    free_lists(lists);
  } else {
    step_source = step->lists == NULL ? NULL : &step->source;
    step->result = continue_handshake(step->ssl, step->reason);
    step_source = NULL;
  }
  /* Node's own jobs use this thread's error queue too. */
  clear_errors();
}

static void free_step(napi_env env, Step *step) {
  if (step->done != NULL) napi_delete_reference(env, step->done);
  if (step->lists != NULL) napi_delete_reference(env, step->lists);
  if (step->work != NULL) napi_delete_async_work(env, step->work);
  free(step);
}

static void finish_step(napi_env env, napi_status status, void *data) {
  Step *step = data;
  napi_value done, global, result = number(env, status == napi_ok ? step->result : -ECANCELED);
  if (step->ssl != NULL) {
    step->tls->connections[step->slot] = step->ssl;
    memcpy(step->tls->reason, step->reason, reason_bytes);
  }
  if (result != NULL && napi_get_reference_value(env, step->done, &done) == napi_ok && napi_get_global(env, &global) == napi_ok)
    napi_call_function(env, global, done, 1, &result, NULL);
  free_step(env, step);
}

/* `lists` has the key of a ListSource, followed by its DER. Returns false if it is anything else. */
static int give_lists(napi_env env, Step *step, napi_value lists) {
  napi_typedarray_type type;
  void *bytes;
  size_t length;
  if (napi_get_typedarray_info(env, lists, &type, &length, &bytes, NULL, NULL) != napi_ok || type != napi_uint8_array ||
      length < 2 * digest_bytes)
    return 0;
  step->source.key = bytes;
  step->source.der = step->source.key + 2 * digest_bytes;
  step->source.length = length - 2 * digest_bytes;
  return napi_create_reference(env, lists, 1, &step->lists) == napi_ok;
}

static int queue_step(napi_env env, Step *step, napi_value done) {
  napi_value name;
  return napi_create_reference(env, done, 1, &step->done) == napi_ok &&
         napi_create_string_utf8(env, "handshake", NAPI_AUTO_LENGTH, &name) == napi_ok &&
         napi_create_async_work(env, NULL, name, run_step, finish_step, step, &step->work) == napi_ok &&
         napi_queue_async_work(env, step->work) == napi_ok;
}

/*
 * handshakeInPool(slot, done, lists, maxAheadSeconds): empties the slot until the step completes, so that other calls on
 * it are rejected. `lists` may be null.
 */
static napi_value call_handshake_in_pool(napi_env env, napi_callback_info info) {
  napi_value given[4];
  napi_valuetype of_lists;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 4, &tls);
  if (ssl == NULL) return refuse(env, "handshakeInPool takes a slot in use, a function, revocation lists and seconds");
  Step *step = malloc(sizeof *step);
  if (step == NULL) return refuse(env, "there is no memory for a handshake");
  *step = (Step){.tls = tls, .ssl = ssl};
  if (napi_get_value_int32(env, given[0], &step->slot) != napi_ok || napi_typeof(env, given[2], &of_lists) != napi_ok ||
      (of_lists != napi_null && !give_lists(env, step, given[2])) ||
      napi_get_value_int32(env, given[3], &step->source.max_ahead_seconds) != napi_ok || !queue_step(env, step, given[1])) {
    free_step(env, step);
    return refuse(env, "a handshake could not be queued in libuv's pool");
  }
  vacate(tls, step->slot);
  return NULL;
}

/* parseLists(lists, done): parses revocation lists in the pool, ahead of the handshakes of all threads. */
static napi_value call_parse_lists(napi_env env, napi_callback_info info) {
  napi_value given[2];
  size_t count = 2;
  Step *step = calloc(1, sizeof *step);
  if (step == NULL) return refuse(env, "there is no memory to parse revocation lists");
  if (is_known() && napi_get_cb_info(env, info, &count, given, NULL, NULL) == napi_ok && count >= 2 &&
      give_lists(env, step, given[0]) && queue_step(env, step, given[1]))
    return NULL;
  free_step(env, step);
  return refuse(env, "parseLists takes revocation lists and a function");
}

/*
 * read(slot, into): returns the number of bytes read, 0 at EOF, or a negative errno. A short read means that no
 * decrypted data remains buffered.
 */
static napi_value call_read(napi_env env, napi_callback_info info) {
  napi_value given[2];
  void *into;
  size_t length, read = 0;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 2, &tls);
  if (ssl == NULL || napi_get_typedarray_info(env, given[1], NULL, &length, &into, NULL, NULL) != napi_ok || length == 0)
    return refuse(env, "read takes a slot in use and bytes with room");
  keep_buffers(tls, ssl);
  while (read < length) {
    size_t left = length - read;
    clear_errors();
    int result = SSL_read(ssl, (char *)into + read, left > INT_MAX ? INT_MAX : (int)left);
    if (result > 0) {
      read += (size_t)result;
      /* A short record usually ends a message, so skip the next system call. epoll reports any further data. */
      if (result < record_bytes / 2 && !SSL_has_pending(ssl)) break;
      continue;
    }
    int found = outcome(tls->reason, ssl, result);
    /* Return the data first. The next call reports the error or EOF again. */
    if (read > 0) break;
    return number(env, found > 0 ? -EAGAIN : found);
  }
  return number(env, (int64_t)read);
}

/* What remains to be written of an array of byte arrays. */
typedef struct {
  napi_env env;
  napi_value array;
  uint32_t next, end;
  size_t at; /* in the next piece */
} Pieces;

/*
 * Takes up to `max` bytes, which are several small pieces or a part of a long one, and points `record` at them. They
 * are skipped if `gathered` is NULL. Returns their length, or -EINVAL if a piece is not a byte array.
 */
static ssize_t take_bytes(Pieces *pieces, size_t max, char *gathered, const char **record) {
  size_t taken = 0, length;
  napi_value piece;
  void *bytes;
  *record = gathered;
  while (pieces->next < pieces->end && taken < max) {
    if (napi_get_element(pieces->env, pieces->array, pieces->next, &piece) != napi_ok ||
        napi_get_typedarray_info(pieces->env, piece, NULL, &length, &bytes, NULL, NULL) != napi_ok || pieces->at > length)
      return -EINVAL;
    size_t part = length - pieces->at < max - taken ? length - pieces->at : max - taken;
    if (part == max) *record = (char *)bytes + pieces->at;
    else if (gathered != NULL && part > 0) memcpy(gathered + taken, (char *)bytes + pieces->at, part);
    taken += part;
    pieces->at += part;
    if (pieces->at < length) break;
    pieces->next++;
    pieces->at = 0;
  }
  return (ssize_t)taken;
}

/* Fills the thread's batch, up to the record that reaches `max` bytes. Returns the bytes taken, or a negative errno. */
static ssize_t encrypt_batch(Tls *tls, SSL *ssl, Pieces *pieces, size_t max) {
  size_t taken = 0;
  tls->batch.length = 0;
  while (taken < max && batch_bytes - tls->batch.length >= max_encrypted_bytes) {
    const char *record;
    ssize_t length = take_bytes(pieces, record_bytes, tls->gathered, &record);
    if (length < 0) return length;
    if (length == 0) break;
    /* A peer that has negotiated shorter records makes SSL_write take a part at a time. */
    for (ssize_t done = 0; done < length;) {
      clear_errors();
      int result = SSL_write(ssl, record + done, (int)(length - done));
      if (result <= 0) {
        int found = outcome(tls->reason, ssl, result);
        return found < 0 ? found : -EPIPE;
      }
      done += result;
    }
    taken += (size_t)length;
  }
  return (ssize_t)taken;
}

/*
 * write(slot, pieces, from, to, skip, max): encrypts and writes pieces[from .. to), skipping the first `skip` bytes,
 * and stops after the record that reaches `max` bytes. Returns the number of bytes consumed, or a negative errno. After
 * EAGAIN or a short write, the caller must retry with the same remaining bytes, and may append more.
 */
static napi_value call_write(napi_env env, napi_callback_info info) {
  napi_value given[6];
  uint32_t from, to, skip, max;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 6, &tls);
  if (ssl == NULL || napi_get_value_uint32(env, given[2], &from) != napi_ok ||
      napi_get_value_uint32(env, given[3], &to) != napi_ok || napi_get_value_uint32(env, given[4], &skip) != napi_ok ||
      napi_get_value_uint32(env, given[5], &max) != napi_ok)
    return refuse(env, "write takes a slot in use, pieces, their bounds, what to skip and a limit");
  Pieces pieces = {.env = env, .array = given[1], .next = from, .end = to, .at = skip};
  Sender *sender = sender_of(ssl);
  int failure = send_unsent(sender);
  if (failure < 0) return number(env, failure);
  const char *skipped;
  ssize_t written = take_bytes(&pieces, sender->unreported, NULL, &skipped);
  if (written != (ssize_t)sender->unreported) return refuse(env, "a write that is retried begins with the same bytes");
  sender->unreported = 0;
  keep_buffers(tls, ssl);
  while (pieces.next < pieces.end && written < max) {
    sender->batch = &tls->batch;
    ssize_t taken = encrypt_batch(tls, ssl, &pieces, max - (size_t)written);
    sender->batch = NULL;
    if (taken == -EINVAL) return refuse(env, "pieces are bytes");
    failure = taken <= 0 ? (int)taken : send_batch(sender, &tls->batch, (size_t)taken);
    if (failure == -EAGAIN && written > 0) break;
    if (failure < 0) return number(env, failure);
    written += taken;
  }
  return number(env, written);
}

/* hasPending(slot): returns 1 if OpenSSL has buffered data that has not been read yet. */
static napi_value call_has_pending(napi_env env, napi_callback_info info) {
  napi_value given[1];
  Tls *tls;
  SSL *ssl = begin(env, info, given, 1, &tls);
  return ssl == NULL ? refuse(env, "hasPending takes a slot in use") : number(env, SSL_has_pending(ssl));
}

/* certificate(slot, into): writes the peer's DER certificate if it fits. Returns its length, or 0 if there is none. */
static napi_value call_certificate(napi_env env, napi_callback_info info) {
  napi_value given[2];
  void *into;
  size_t room;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 2, &tls);
  if (ssl == NULL || napi_get_typedarray_info(env, given[1], NULL, &room, &into, NULL, NULL) != napi_ok)
    return refuse(env, "certificate takes a slot in use and bytes");
  X509 *certificate = SSL_get1_peer_certificate(ssl);
  if (certificate == NULL) return number(env, 0);
  int length = i2d_X509(certificate, NULL);
  unsigned char *at = into;
  if (length > 0 && (size_t)length <= room) i2d_X509(certificate, &at);
  X509_free(certificate);
  return number(env, length);
}

/* shutDown(slot): sends a close_notify alert. */
static napi_value call_shut_down(napi_env env, napi_callback_info info) {
  napi_value given[1];
  Tls *tls;
  SSL *ssl = begin(env, info, given, 1, &tls);
  if (ssl == NULL) return refuse(env, "shutDown takes a slot in use");
  ERR_clear_error();
  SSL_shutdown(ssl);
  return number(env, 0);
}

/* close(slot): to be called before the descriptor is closed. Sends a close_notify alert if the socket accepts it. */
static napi_value call_close(napi_env env, napi_callback_info info) {
  napi_value given[1];
  int32_t slot = -1;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 1, &tls);
  if (ssl == NULL) return refuse(env, "close takes a slot in use");
  napi_get_value_int32(env, given[0], &slot);
  vacate(tls, slot);
  if (SSL_is_init_finished(ssl) && (SSL_get_shutdown(ssl) & sent_close_notify) == 0) SSL_shutdown(ssl);
  SSL_free(ssl);
  ERR_clear_error();
  return number(env, 0);
}

/* offer(slot, number): moves the connection and its buffered data from the slot to an offer. */
static napi_value call_offer(napi_env env, napi_callback_info info) {
  napi_value given[2];
  int32_t slot = -1;
  int64_t offered;
  Tls *tls;
  SSL *ssl = begin(env, info, given, 2, &tls);
  if (ssl == NULL || napi_get_value_int64(env, given[1], &offered) != napi_ok || offered < 0)
    return refuse(env, "offer takes a slot in use and the number of an offer");
  Offer *offer = malloc(sizeof *offer);
  if (offer == NULL) return number(env, -ENOMEM);
  napi_get_value_int32(env, given[0], &slot);
  vacate(tls, slot);
  SSL_free_buffers(ssl);
  *offer = (Offer){.owner = tls, .number = offered, .ssl = ssl};
  add_offer(offer);
  return number(env, 0);
}

/* Reads the arguments, the first of which is an offer number. Returns this thread's state, or NULL. */
static Tls *begin_offer(napi_env env, napi_callback_info info, napi_value *given, size_t count, int64_t *offered) {
  void *data = NULL;
  size_t got = count;
  int is_good = napi_get_cb_info(env, info, &got, given, NULL, NULL) == napi_ok && got >= count &&
                napi_get_instance_data(env, &data) == napi_ok && napi_get_value_int64(env, given[0], offered) == napi_ok;
  return is_good ? data : NULL;
}

/*
 * hold(number) makes this thread the offer's owner, and discard(number) frees the offer. Both return -ENOENT if it no
 * longer exists.
 */
static napi_value hold_or_discard(napi_env env, napi_callback_info info, int holds) {
  napi_value given[1];
  int64_t offered;
  Tls *tls = begin_offer(env, info, given, 1, &offered);
  if (tls == NULL) return refuse(env, "hold and discard take the number of an offer");
  Offer *offer = remove_offer(offered, NULL);
  if (offer == NULL) return number(env, -ENOENT);
  offer->owner = tls;
  if (holds) add_offer(offer);
  else free_offer(offer);
  return number(env, 0);
}

static napi_value call_hold(napi_env env, napi_callback_info info) { return hold_or_discard(env, info, 1); }
static napi_value call_discard(napi_env env, napi_callback_info info) { return hold_or_discard(env, info, 0); }

/* take(number, slot, fd): resumes an offered connection on `fd`, which the caller still owns. */
static napi_value call_take(napi_env env, napi_callback_info info) {
  napi_value given[3];
  int32_t slot, fd;
  int64_t offered;
  Tls *tls = begin_offer(env, info, given, 3, &offered);
  if (tls == NULL || napi_get_value_int32(env, given[1], &slot) != napi_ok || slot < 0 ||
      napi_get_value_int32(env, given[2], &fd) != napi_ok)
    return refuse(env, "take takes the number of an offer, a slot and a descriptor");
  if (!make_slot(tls, slot)) return number(env, -ENOMEM);
  if (tls->connections[slot] != NULL) return refuse(env, "the slot is taken");
  Offer *offer = remove_offer(offered, NULL);
  if (offer == NULL) return number(env, -ENOENT);
  if (!use_descriptor(offer->ssl, fd)) {
    free_offer(offer);
    return number(env, -ENOMEM);
  }
  tls->connections[slot] = offer->ssl;
  free(offer);
  return number(env, 0);
}

/* reason(): why the last call failed */
static napi_value call_reason(napi_env env, napi_callback_info info) {
  void *data = NULL;
  napi_value value;
  (void)info;
  if (napi_get_instance_data(env, &data) != napi_ok) return NULL;
  return napi_create_string_utf8(env, ((Tls *)data)->reason, NAPI_AUTO_LENGTH, &value) == napi_ok ? value : NULL;
}

NAPI_MODULE_INIT() {
  const Export functions[] = {
      {"context", call_context}, {"accept", call_accept}, {"handshake", call_handshake}, {"read", call_read},
      {"write", call_write}, {"hasPending", call_has_pending}, {"certificate", call_certificate}, {"shutDown", call_shut_down},
      {"close", call_close}, {"reason", call_reason}, {"isKnown", call_is_known}, {"offer", call_offer},
      {"hold", call_hold}, {"discard", call_discard}, {"take", call_take}, {"connect", call_connect},
      {"handshakeInPool", call_handshake_in_pool}, {"parseLists", call_parse_lists},
  };
  if (!export_functions(env, exports, functions, sizeof functions / sizeof *functions)) return NULL;
  Tls *tls = calloc(1, sizeof *tls);
  if (tls == NULL || napi_set_instance_data(env, tls, release, NULL) != napi_ok) return NULL;
  return exports;
}

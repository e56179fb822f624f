/*
 * Kerberos through MIT's GSS-API library. The library is loaded at run time, so that Millrace also runs without it.
 *
 * A call may block on files or on an unreachable KDC, so each runs on its own thread; in libuv's pool it would delay
 * disk I/O. Calls are stateless. The security context is passed in and out as serialized by gss_export_sec_context, so
 * a connection that is abandoned during authentication leaks nothing.
 */
#define _GNU_SOURCE
#define NAPI_VERSION 8
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "addon.h"

/* The types of RFC 2744 and of MIT's credential store extension. Handles are opaque pointers. */
typedef uint32_t Status;
typedef struct { size_t length; void *value; } Buffer;
typedef struct { uint32_t length; const void *elements; } Oid;
typedef struct { size_t count; const Oid *elements; } OidSet;
typedef struct { const char *key, *value; } StoreEntry;
typedef struct { uint32_t count; const StoreEntry *elements; } Store;

enum { USAGE_INITIATE = 1, USAGE_ACCEPT = 2, FLAG_INTEGRITY = 32, GSS_CODE = 1, MECHANISM_CODE = 2, FAILURE = 13 << 16 };
enum { KRB5_NT_UNKNOWN = 0 };

static const Oid krb5_mechanism = {9, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"};
static const Oid principal_name = {10, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01"};
static const Oid host_based_name = {10, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04"};
static const OidSet only_krb5 = {1, &krb5_mechanism};

#define LIBRARY_FUNCTIONS(F)                                                                                          \
  F(Status, gss_import_name, Status *, const Buffer *, const Oid *, void **)                                          \
  F(Status, gss_display_name, Status *, void *, Buffer *, Oid **)                                                     \
  F(Status, gss_release_name, Status *, void **)                                                                      \
  F(Status, gss_acquire_cred_from, Status *, void *, uint32_t, const OidSet *, int, const Store *, void **, void *,   \
    uint32_t *)                                                                                                       \
  F(Status, gss_acquire_cred_with_password, Status *, void *, const Buffer *, uint32_t, const OidSet *, int, void **, \
    void *, uint32_t *)                                                                                               \
  F(Status, gss_release_cred, Status *, void **)                                                                      \
  F(Status, gss_init_sec_context, Status *, void *, void **, void *, const Oid *, uint32_t, uint32_t, void *,         \
    const Buffer *, Oid **, Buffer *, uint32_t *, uint32_t *)                                                         \
  F(Status, gss_accept_sec_context, Status *, void **, void *, const Buffer *, void *, void **, Oid **, Buffer *,     \
    uint32_t *, uint32_t *, void **)                                                                                  \
  F(Status, gss_export_sec_context, Status *, void **, Buffer *)                                                      \
  F(Status, gss_import_sec_context, Status *, const Buffer *, void **)                                                \
  F(Status, gss_delete_sec_context, Status *, void **, Buffer *)                                                      \
  F(Status, gss_wrap, Status *, void *, int, uint32_t, const Buffer *, int *, Buffer *)                               \
  F(Status, gss_unwrap, Status *, void *, const Buffer *, Buffer *, int *, uint32_t *)                                \
  F(Status, gss_display_status, Status *, Status, int, const Oid *, uint32_t *, Buffer *)                             \
  F(Status, gss_release_buffer, Status *, Buffer *)                                                                   \
  F(int32_t, krb5_init_context, void **)                                                                              \
  F(void, krb5_free_context, void *)                                                                                  \
  F(int32_t, krb5_get_default_realm, void *, char **)                                                                 \
  F(int32_t, krb5_kt_default_name, void *, char *, int)                                                               \
  F(int32_t, krb5_sname_to_principal, void *, const char *, const char *, int32_t, void **)                           \
  F(int32_t, krb5_unparse_name, void *, void *, char **)                                                              \
  F(void, krb5_free_principal, void *, void *)                                                                        \
  F(int32_t, krb5_cc_resolve, void *, const char *, void **)                                                          \
  F(int32_t, krb5_cc_move, void *, void *, void *)                                                                    \
  F(int32_t, krb5_cc_close, void *, void *)                                                                           \
  F(int32_t, krb5_cc_destroy, void *, void *)

#define DECLARE(result, name, ...) static result (*name)(__VA_ARGS__);
LIBRARY_FUNCTIONS(DECLARE)

/* The fields of `KerberosInputs` and `KerberosOutputs` in kerberos.ts. */
enum { PRINCIPAL, KEYTAB, CACHE, PASSWORD, SERVICE, HOST, CONTEXT, MESSAGE, INPUTS };
static const char *const input_names[] = {"principal", "keytab", "cache",   "password",
                                          "service",   "host",   "context", "message"};
enum { OUT_MESSAGE, OUT_CONTEXT, OUT_CLIENT, OUT_REALM, OUT_FAILURE, OUTPUTS };
static const char *const output_names[] = {"message", "context", "client", "realm", "failure"};

typedef struct Task Task;
struct Task {
  bool (*operation)(Task *);
  /* Inputs are NUL-terminated. An absent input has a NULL value. */
  Buffer in[INPUTS];
  Buffer out[OUTPUTS];
  Status major, minor;
  /* GSS-API handles, which `execute` releases. */
  void *name, *peer, *credential, *context;
  napi_threadsafe_function done;
  /*
   * The reference count. The task's thread and `done` each hold a reference, because the JavaScript thread may exit
   * while the library call is still blocked.
   */
  int holders;
};

static pthread_mutex_t holders_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_int running_count;
static char load_failure[512];

static bool succeeds(Task *task, Status major) {
  task->major = major;
  return major == 0;
}

/* Like `succeeds`, for the return codes of krb5_ functions. */
static bool succeeds_in_krb5(Task *task, int32_t code) {
  task->minor = (Status)code;
  return succeeds(task, code == 0 ? 0 : FAILURE);
}

static bool import_principal(Task *task) {
  if (task->in[PRINCIPAL].value == NULL) return true;
  return succeeds(task, gss_import_name(&task->minor, &task->in[PRINCIPAL], &principal_name, &task->name));
}

static bool acquire(Task *task, int usage, const char *cache) {
  StoreEntry entries[2];
  Store store = {0, entries};
  const char *keytab = task->in[KEYTAB].value;
  if (keytab != NULL) entries[store.count++] = (StoreEntry){usage == USAGE_ACCEPT ? "keytab" : "client_keytab", keytab};
  if (cache != NULL) entries[store.count++] = (StoreEntry){"ccache", cache};
  /* Requesting the lifetime forces the library to acquire the ticket now. */
  uint32_t seconds;
  if (!import_principal(task)) return false;
  if (task->in[PASSWORD].value != NULL) {
    return succeeds(task, gss_acquire_cred_with_password(&task->minor, task->name, &task->in[PASSWORD], 0, &only_krb5,
                                                         usage, &task->credential, NULL, &seconds));
  }
  return succeeds(task, gss_acquire_cred_from(&task->minor, task->name, 0, &only_krb5, usage,
                                              store.count == 0 ? NULL : &store, &task->credential, NULL, &seconds));
}

static bool export_context(Task *task) {
  return succeeds(task, gss_export_sec_context(&task->minor, &task->context, &task->out[OUT_CONTEXT]));
}

static bool import_context(Task *task) {
  return succeeds(task, gss_import_sec_context(&task->minor, &task->in[CONTEXT], &task->context));
}

/* The output stays empty if krb5.conf names no default realm. */
static bool default_realm(Task *task) {
  void *library;
  char *realm;
  if (!succeeds_in_krb5(task, krb5_init_context(&library))) return false;
  if (krb5_get_default_realm(library, &realm) == 0) task->out[OUT_REALM] = (Buffer){strlen(realm), realm};
  krb5_free_context(library);
  return true;
}

/* Outputs the name of the default keytab, from KRB5_KTNAME or default_keytab_name. */
static bool default_keytab(Task *task) {
  void *library;
  char name[4096];
  if (!succeeds_in_krb5(task, krb5_init_context(&library))) return false;
  char *copy = succeeds_in_krb5(task, krb5_kt_default_name(library, name, sizeof name)) ? strdup(name) : NULL;
  if (copy != NULL) task->out[OUT_MESSAGE] = (Buffer){strlen(copy), copy};
  krb5_free_context(library);
  return task->major == 0;
}

static bool find_key(Task *task) { return acquire(task, USAGE_ACCEPT, NULL); }

static bool accept_ticket(Task *task) {
  return find_key(task) &&
         succeeds(task, gss_accept_sec_context(&task->minor, &task->context, task->credential, &task->in[MESSAGE], NULL,
                                               &task->peer, NULL, &task->out[OUT_MESSAGE], NULL, NULL, NULL)) &&
         succeeds(task, gss_display_name(&task->minor, task->peer, &task->out[OUT_CLIENT], NULL)) &&
         export_context(task) && default_realm(task);
}

/*
 * Imports the service's name. The library canonicalizes the host in a host-based name; with KRB5_NT_UNKNOWN, it keeps
 * the host as given and only looks up its realm.
 */
static bool import_service(Task *task) {
  const char *host = task->in[HOST].value, *service = task->in[SERVICE].value;
  if (host == NULL)
    return succeeds(task, gss_import_name(&task->minor, &task->in[SERVICE], &host_based_name, &task->peer));
  void *library, *principal = NULL;
  char *name = NULL;
  if (!succeeds_in_krb5(task, krb5_init_context(&library))) return false;
  bool is_imported =
      succeeds_in_krb5(task, krb5_sname_to_principal(library, host, service, KRB5_NT_UNKNOWN, &principal)) &&
      succeeds_in_krb5(task, krb5_unparse_name(library, principal, &name)) &&
      succeeds(task, gss_import_name(&task->minor, &(Buffer){strlen(name), name}, &principal_name, &task->peer));
  free(name);
  krb5_free_principal(library, principal);
  krb5_free_context(library);
  return is_imported;
}

/* Without mutual authentication, as in Java's client, one step completes the context. */
static bool initiate(Task *task) {
  return acquire(task, USAGE_INITIATE, task->in[CACHE].value) && import_service(task) &&
         succeeds(task, gss_init_sec_context(&task->minor, task->credential, &task->context, task->peer, &krb5_mechanism,
                                             FLAG_INTEGRITY, 0, NULL, NULL, NULL, &task->out[OUT_MESSAGE], NULL, NULL)) &&
         export_context(task);
}

/* Replaces the cache's tickets with a new ticket-granting ticket. If the login fails, the old tickets are kept. */
static bool login(Task *task) {
  char scratch_name[64];
  void *library, *scratch = NULL, *cache = NULL;
  snprintf(scratch_name, sizeof scratch_name, "MEMORY:millrace-login-%p", (void *)task);
  if (!succeeds_in_krb5(task, krb5_init_context(&library))) return false;
  bool is_moved = succeeds_in_krb5(task, krb5_cc_resolve(library, scratch_name, &scratch)) &&
                  acquire(task, USAGE_INITIATE, scratch_name) &&
                  succeeds_in_krb5(task, krb5_cc_resolve(library, task->in[CACHE].value, &cache)) &&
                  succeeds_in_krb5(task, krb5_cc_move(library, scratch, cache));
  if (!is_moved && scratch != NULL) krb5_cc_destroy(library, scratch);
  if (cache != NULL) krb5_cc_close(library, cache);
  krb5_free_context(library);
  return is_moved;
}

static bool wrap(Task *task) {
  return import_context(task) &&
         succeeds(task, gss_wrap(&task->minor, task->context, 0, 0, &task->in[MESSAGE], NULL, &task->out[OUT_MESSAGE])) &&
         export_context(task);
}

static bool unwrap(Task *task) {
  return import_context(task) &&
         succeeds(task, gss_unwrap(&task->minor, task->context, &task->in[MESSAGE], &task->out[OUT_MESSAGE], NULL, NULL)) &&
         export_context(task);
}

static const struct {
  const char *name;
  bool (*run)(Task *);
} operations[] = {{"findKey", find_key}, {"accept", accept_ticket}, {"initiate", initiate},   {"login", login},
                  {"wrap", wrap},        {"unwrap", unwrap},        {"realm", default_realm}, {"keytab", default_keytab}};

/* The library's error details are thread-local, so they must be read on the thread that made the call. */
static void describe_failure(Task *task) {
  Status ignored;
  uint32_t more = 0;
  Buffer *text = &task->out[OUT_FAILURE];
  /* The library maps a minor code of 0 (no details) to a number starting at 100000. */
  bool has_detail = task->minor != 0 && task->minor / 100000 != 1;
  if (has_detail && gss_display_status(&ignored, task->minor, MECHANISM_CODE, &krb5_mechanism, &more, text) == 0) return;
  gss_display_status(&ignored, task->major, GSS_CODE, NULL, &more, text);
}

static void execute(Task *task) {
  Status ignored;
  if (!task->operation(task)) describe_failure(task);
  if (task->context != NULL) gss_delete_sec_context(&ignored, &task->context, NULL);
  if (task->credential != NULL) gss_release_cred(&ignored, &task->credential);
  if (task->name != NULL) gss_release_name(&ignored, &task->name);
  if (task->peer != NULL) gss_release_name(&ignored, &task->peer);
}

static void free_task(Task *task) {
  Status ignored;
  for (int index = 0; index < INPUTS; index++) {
    if (task->in[index].value != NULL) explicit_bzero(task->in[index].value, task->in[index].length);
    free(task->in[index].value);
  }
  for (int index = 0; index < OUTPUTS; index++) gss_release_buffer(&ignored, &task->out[index]);
  free(task);
}

static bool take_input(napi_env env, napi_value inputs, const char *name, Buffer *into) {
  napi_value value;
  napi_valuetype type;
  napi_typedarray_type kind;
  void *bytes;
  if (napi_get_named_property(env, inputs, name, &value) != napi_ok || napi_typeof(env, value, &type) != napi_ok)
    return false;
  if (type == napi_undefined) return true;
  if (type == napi_string) {
    into->value = take_text(env, value);
    if (into->value != NULL) into->length = strlen(into->value);
    return into->value != NULL;
  }
  if (napi_get_typedarray_info(env, value, &kind, &into->length, &bytes, NULL, NULL) != napi_ok ||
      kind != napi_uint8_array || (into->value = calloc(into->length + 1, 1)) == NULL)
    return false;
  if (into->length > 0) memcpy(into->value, bytes, into->length);
  return true;
}

/* Parses the arguments (operation, inputs, callback). Throws and returns NULL if they are invalid. */
static Task *take_task(napi_env env, napi_callback_info info, napi_value *callback) {
  napi_value given[3];
  size_t count = 3;
  char name[16];
  Task *task = load_failure[0] == 0 ? calloc(1, sizeof *task) : NULL;
  bool is_valid = task != NULL && napi_get_cb_info(env, info, &count, given, NULL, NULL) == napi_ok &&
                  napi_get_value_string_utf8(env, given[0], name, sizeof name, NULL) == napi_ok;
  for (size_t index = 0; is_valid && index < sizeof operations / sizeof *operations; index++)
    if (strcmp(name, operations[index].name) == 0) task->operation = operations[index].run;
  for (int index = 0; is_valid && index < INPUTS; index++)
    is_valid = take_input(env, given[1], input_names[index], &task->in[index]);
  if (is_valid && task->operation != NULL) {
    *callback = given[2];
    return task;
  }
  if (task != NULL) free_task(task);
  refuse(env, "the library, an operation and its inputs are needed");
  return NULL;
}

static napi_value outputs_of(napi_env env, const Task *task) {
  napi_value outputs, value;
  if (napi_create_object(env, &outputs) != napi_ok) return NULL;
  for (int index = 0; index < OUTPUTS; index++) {
    const Buffer *output = &task->out[index];
    if (napi_create_buffer_copy(env, output->length, output->length == 0 ? "" : output->value, NULL, &value) != napi_ok ||
        napi_set_named_property(env, outputs, output_names[index], value) != napi_ok)
      return NULL;
  }
  bool is_set = napi_set_named_property(env, outputs, "major", number(env, task->major)) == napi_ok &&
                napi_set_named_property(env, outputs, "minor", number(env, (int32_t)task->minor)) == napi_ok;
  return is_set ? outputs : NULL;
}

/* If `env` is NULL, the JavaScript thread has exited, and the task may already have been freed. */
static void call_back(napi_env env, napi_value callback, void *task, void *unused) {
  (void)unused;
  napi_value outputs = env == NULL ? NULL : outputs_of(env, task);
  if (outputs != NULL) napi_call_function(env, outputs, callback, 1, &outputs, NULL);
}

static void release_task(napi_env env, void *data, void *unused) {
  (void)env, (void)unused;
  Task *task = data;
  pthread_mutex_lock(&holders_lock);
  bool is_last = --task->holders == 0;
  pthread_mutex_unlock(&holders_lock);
  if (is_last) free_task(task);
}

static void *run_task(void *data) {
  Task *task = data;
  execute(task);
  pthread_mutex_lock(&holders_lock);
  if (task->holders == 2 && napi_call_threadsafe_function(task->done, NULL, napi_tsfn_nonblocking) == napi_ok)
    napi_release_threadsafe_function(task->done, napi_tsfn_release);
  pthread_mutex_unlock(&holders_lock);
  release_task(NULL, task, NULL);
  running_count--;
  return NULL;
}

/* call(operation, inputs, callback): runs the operation on a new thread and passes its outputs to the callback. */
static napi_value call(napi_env env, napi_callback_info info) {
  napi_value callback, name;
  pthread_t thread;
  Task *task = take_task(env, info, &callback);
  if (task == NULL) return NULL;
  if (napi_create_string_utf8(env, "kerberos", NAPI_AUTO_LENGTH, &name) != napi_ok ||
      napi_create_threadsafe_function(env, callback, NULL, name, 0, 1, task, release_task, task, call_back,
                                      &task->done) != napi_ok) {
    free_task(task);
    return refuse(env, "a callback is needed");
  }
  task->holders = 2;
  running_count++;
  if (start_thread(&thread, run_task, task) == 0) pthread_detach(thread);
  else {
    running_count--;
    task->holders = 1;
    napi_release_threadsafe_function(task->done, napi_tsfn_release);
    napi_throw_error(env, NULL, "no thread can be started for Kerberos");
  }
  return NULL;
}

/* callNow(operation, inputs): blocks, and returns the outputs */
static napi_value call_now(napi_env env, napi_callback_info info) {
  napi_value unused;
  Task *task = take_task(env, info, &unused);
  if (task == NULL) return NULL;
  execute(task);
  napi_value outputs = outputs_of(env, task);
  free_task(task);
  return outputs;
}

/*
 * Waits briefly at exit, because the library's destructors make a running call abort. A call that outlasts the wait is
 * blocked on the KDC.
 */
static void wait_for_calls(void) {
  for (int waited_ms = 0; running_count > 0 && waited_ms < 200; waited_ms++) usleep(1000);
}

static void load_library(void) {
  Dl_info self;
  void *library = dlopen("libgssapi_krb5.so.2", RTLD_NOW | RTLD_LOCAL);
  bool is_loaded = library != NULL;
#define FIND(result, name, ...) is_loaded = is_loaded && (*(void **)&name = dlsym(library, #name)) != NULL;
  LIBRARY_FUNCTIONS(FIND)
  if (!is_loaded) snprintf(load_failure, sizeof load_failure, "%s", dlerror());
  /* Pin this addon: Node unloads it when the last worker using it exits, even if a task's thread is still running. */
  if (dladdr(load_failure, &self) != 0) dlopen(self.dli_fname, RTLD_NOW | RTLD_NODELETE);
  atexit(wait_for_calls);
}

NAPI_MODULE_INIT() {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  static const Export functions[] = {{"call", call}, {"callNow", call_now}};
  napi_value failure;
  pthread_once(&once, load_library);
  bool is_exported = napi_create_string_utf8(env, load_failure, NAPI_AUTO_LENGTH, &failure) == napi_ok &&
                     napi_set_named_property(env, exports, "loadFailure", failure) == napi_ok &&
                     export_functions(env, exports, functions, sizeof functions / sizeof *functions);
  return is_exported ? exports : NULL;
}

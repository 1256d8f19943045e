/* Keeps a session's leases: a few that all others end with, renewed by the session's thread. */
#include "services/libapm2/session.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"

#define TTL_DEFAULT_MS 10000u
/* The chain may grow by less than a bundle's expiry in this time. */
#define RENEW_MAX_MS 20000u
#define END_TIMEOUT_MS 2000u
/* For so long a session does not ask whether its actor has got further capabilities. */
#define SCOPE_AGE_MAX_MS 1000u
/* Keepers without leases that are renewed all the same, for the next ones. */
#define IDLE_MAX 4u
#define SUFFIX_BYTES 8u

uint64_t lease_ends_ms(uint64_t asked_ms, uint64_t ttl_ms, uint64_t expires_ms)
{
    uint64_t wall_ms = clock_wall_ms();
    uint64_t by_ttl_ms = asked_ms + ttl_ms;
    uint64_t by_clock_ms = clock_boot_ms() + (expires_ms > wall_ms ? expires_ms - wall_ms : 0);

    return by_ttl_ms < by_clock_ms ? by_ttl_ms : by_clock_ms;
}

static void note_kept(struct lease_keeper *keeper, const struct call *call, uint64_t ttl_ms)
{
    uint64_t period_ms = ttl_ms / 3;

    if (call->has_lease)
        keeper->ends_ms = lease_ends_ms(keeper->asked_ms, ttl_ms, call->lease.expires_ms);
    keeper->renew_ms = keeper->asked_ms + (period_ms < RENEW_MAX_MS ? period_ms : RENEW_MAX_MS);
}

struct lease_keeper *lease_keeper_find(const struct apm2_session *session, uint64_t number)
{
    struct lease_keeper *keeper = session->keepers.first;

    while (keeper != NULL && (keeper->number != number || keeper->is_over))
        keeper = keeper->next;
    return keeper;
}

/* ---- renewing, in the session's thread ---- */

static void ask_again(struct apm2_session *session, struct lease_keeper *keeper, uint64_t now_ms)
{
    uint64_t ttl_ms = session->keepers.ttl_ms;
    char id[2 * APM2_HASH_BYTES + 1];

    hex_encode(keeper->id, sizeof(keeper->id), id);
    json_t *payload = json_pack("{s:s, s:s, s:I}", "resource", keeper->resource, "lease_id", id,
                                "ttl_ms", (json_int_t)ttl_ms);
    keeper->bundle = session_post_event(session, "LeaseRenewed", payload, &keeper->call, ttl_ms);
    keeper->is_renewing = keeper->bundle != NULL;
    keeper->asked_ms = now_ms;
}

static void finish(struct apm2_session *session, struct lease_keeper *keeper)
{
    bool is_final = strcmp(keeper->call.why.error, "OK") == 0;
    uint8_t code = keeper->call.codes[0];

    session_forget(session, &keeper->call);
    free(keeper->bundle);
    keeper->bundle = NULL;
    keeper->is_renewing = false;
    if (is_final && code == OUTCOME_APPLIED) {
        note_kept(keeper, &keeper->call, session->keepers.ttl_ms);
    } else if (is_final && code == OUTCOME_LEASE_LOST) {
        keeper->is_over = true;
    } else {
        session_read_key(session);
        keeper->renew_ms = clock_boot_ms() + session->keepers.ttl_ms / 30 + 20;
    }
}

static void keep(struct apm2_session *session, struct lease_keeper *keeper, uint64_t now_ms)
{
    if (keeper->is_renewing && keeper->call.is_done)
        finish(session, keeper);
    keeper->is_over |= now_ms >= keeper->ends_ms;
    if (!keeper->is_over && !keeper->is_renewing && now_ms >= keeper->renew_ms)
        ask_again(session, keeper, now_ms);
}

void lease_keepers_turn(struct apm2_session *session)
{
    uint64_t now_ms = clock_boot_ms();
    uint32_t n_idle = 0;

    for (struct lease_keeper **at = &session->keepers.first; *at != NULL;) {
        struct lease_keeper *keeper = *at;
        if (!keeper->is_over && keeper->n_users == 0 && ++n_idle > IDLE_MAX)
            keeper->is_over = true;
        keep(session, keeper, now_ms);
        if (keeper->is_over && !keeper->is_renewing) {
            *at = keeper->next;
            free(keeper);
        } else {
            at = &keeper->next;
        }
    }
    late_releases_turn(session);
    session_height_turn(session);
}

/* ---- which one keeps a resource ---- */

/* Every capability that allows the resource allows all names that begin with so many of its bytes.
 */
struct scope {
    size_t bytes;
    bool is_for_all; /* and no further capability allows any of those names */
};

static struct lease_keeper *find_within(const struct apm2_session *session, const char *resource,
                                        size_t scope_bytes)
{
    uint64_t now_ms = clock_boot_ms();

    for (struct lease_keeper *at = session->keepers.first; at != NULL; at = at->next) {
        bool is_known = now_ms < at->scope_until_ms && at->scope_bytes < scope_bytes;
        if (!at->is_over &&
            strncmp(at->resource, resource, is_known ? at->scope_bytes : scope_bytes) == 0)
            return at;
    }
    return NULL;
}

/* Not locked. A refusal leaves the scope as it is, which is safe. False: no answer in time. */
static bool ask_scope(struct apm2_session *session, const char *resource, struct scope *scope,
                      struct apm2_error_detail *ret_detail)
{
    char key[2 * APM2_HASH_BYTES + 1];

    session_lock(session);
    hex_encode(apm2_key_public(session->key), APM2_HASH_BYTES, key);
    session_unlock(session);
    json_t *json = json_pack("{s:s, s:s}", "key", key, "resource", resource);
    char *args = json_dumps(json, JSON_COMPACT);
    struct call call = {.verb = "lease_scope", .args = args, .is_vital = true};

    bool is_told = session_call(session, &call, LEASE_CALL_TIMEOUT_MS);
    json_t *body = is_told ? answer_read(call.answer) : NULL;
    const json_t *bytes = json_object_get(body, "prefix_bytes");
    if (json_is_integer(bytes) && (size_t)json_integer_value(bytes) <= scope->bytes)
        *scope = (struct scope){(size_t)json_integer_value(bytes),
                                json_is_false(json_object_get(body, "has_longer"))};
    json_decref(body);
    free(call.answer);
    free(args);
    json_decref(json);
    return is_told || clock_mono_ms() < call.deadline_ms || apm2_pass_on(ret_detail, &call.why);
}

/* ---- beginning and end ---- */

void apm2_session_set_ttl(struct apm2_session *session, uint64_t ttl_ms)
{
    session_lock(session);
    session->keepers.ttl_ms = ttl_ms;
    session_unlock(session);
}

/* An actor that may lease the resource may lease this one, too: rights go by prefix. */
static struct lease_keeper *new_keeper(const char *resource)
{
    struct lease_keeper *keeper = mem_new(1, sizeof(*keeper));
    uint8_t bytes[SUFFIX_BYTES];
    char text[2 * SUFFIX_BYTES + 1];

    randombytes_buf(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), text);
    (void)snprintf(keeper->resource, sizeof(keeper->resource), "%.*s#%s",
                   (int)(sizeof(keeper->resource) - sizeof(text) - 1), resource, text);
    keeper->asked_ms = clock_boot_ms();
    return keeper;
}

/* Locked, though not all the time. NULL: it was not granted. */
static struct lease_keeper *begin(struct apm2_session *session, const char *resource,
                                  struct apm2_error_detail *ret_detail)
{
    struct lease_keepers *keepers = &session->keepers;
    struct lease_keeper *keeper = new_keeper(resource);
    struct call call = {.verb = NULL};

    keepers->ttl_ms = keepers->ttl_ms != 0 ? keepers->ttl_ms : TTL_DEFAULT_MS;
    json_t *payload = json_pack("{s:s, s:s, s:I}", "resource", keeper->resource, "holder",
                                "session", "ttl_ms", (json_int_t)keepers->ttl_ms);
    keepers->is_beginning = true;
    session_unlock(session);
    bool is_granted = session_apply(session, "LeaseIssued", payload, &call, LEASE_CALL_TIMEOUT_MS);
    session_lock(session);
    keepers->is_beginning = false;
    session_tell(session);
    if (is_granted && !call.has_lease)
        (void)apm2_fail(&call.why, APM_ERR_LEASE_LOST, "the session's own lease has ended already");
    if (!is_granted || !call.has_lease) {
        (void)apm2_pass_on(ret_detail, &call.why);
        free(keeper);
        return NULL;
    }
    memcpy(keeper->id, call.lease.id, sizeof(keeper->id));
    note_kept(keeper, &call, keepers->ttl_ms);
    keeper->number = ++keepers->last_number;
    keeper->next = keepers->first;
    keepers->first = keeper;
    return keeper;
}

/* Locked. What another thread is beginning may do for this one, too. */
static struct lease_keeper *await_keeper(struct apm2_session *session, const char *resource,
                                         size_t scope_bytes)
{
    struct lease_keeper *keeper;

    while ((keeper = find_within(session, resource, scope_bytes)) == NULL &&
           session->keepers.is_beginning)
        session_wait(session);
    return keeper;
}

/* Locked, though not all the time. */
static struct lease_keeper *keeper_for(struct apm2_session *session, const char *resource,
                                       struct apm2_error_detail *ret_detail)
{
    struct scope scope = {.bytes = strlen(resource)};
    struct lease_keeper *keeper = await_keeper(session, resource, scope.bytes);

    if (keeper == NULL && session->keepers.first != NULL) {
        session_unlock(session);
        bool is_in_time = ask_scope(session, resource, &scope, ret_detail);
        session_lock(session);
        if (!is_in_time)
            return NULL;
        keeper = await_keeper(session, resource, scope.bytes);
    }
    if (keeper == NULL)
        keeper = begin(session, resource, ret_detail);
    if (keeper != NULL && scope.is_for_all &&
        strncmp(keeper->resource, resource, scope.bytes) == 0) {
        keeper->scope_bytes = scope.bytes;
        keeper->scope_until_ms = clock_boot_ms() + SCOPE_AGE_MAX_MS;
    }
    return keeper;
}

uint64_t lease_keeper_join(struct apm2_session *session, const char *resource,
                           uint8_t ret_id[APM2_HASH_BYTES], struct apm2_error_detail *ret_detail)
{
    uint64_t number = 0;

    session_lock(session);
    struct lease_keeper *keeper = keeper_for(session, resource, ret_detail);
    if (keeper != NULL) {
        keeper->n_users++;
        number = keeper->number;
        memcpy(ret_id, keeper->id, sizeof(keeper->id));
    }
    session_unlock(session);
    return number;
}

void lease_keeper_leave(struct apm2_session *session, uint64_t number)
{
    session_lock(session);
    struct lease_keeper *keeper = lease_keeper_find(session, number);
    if (keeper != NULL)
        keeper->n_users--;
    session_unlock(session);
}

/* Gives one up, and returns the payload that releases it. NULL: there is none left. */
static json_t *give_up_one(struct apm2_session *session)
{
    char id[2 * APM2_HASH_BYTES + 1];
    json_t *payload = NULL;

    session_lock(session);
    for (struct lease_keeper *at = session->keepers.first; at != NULL && !payload; at = at->next) {
        if (at->is_over)
            continue;
        at->is_over = true;
        hex_encode(at->id, sizeof(at->id), id);
        payload = json_pack("{s:s, s:s}", "resource", at->resource, "lease_id", id);
    }
    session_unlock(session);
    return payload;
}

/* What is not released in time expires. */
void lease_keepers_end(struct apm2_session *session)
{
    uint64_t end_ms = clock_mono_ms() + END_TIMEOUT_MS;

    for (uint64_t now_ms = clock_mono_ms(); now_ms < end_ms; now_ms = clock_mono_ms()) {
        struct call call = {.verb = NULL};
        json_t *payload = give_up_one(session);
        if (payload == NULL)
            return;
        (void)session_apply(session, "LeaseReleased", payload, &call, end_ms - now_ms);
    }
}

void lease_keepers_drop(struct apm2_session *session)
{
    while (session->keepers.first != NULL) {
        struct lease_keeper *keeper = session->keepers.first;
        session->keepers.first = keeper->next;
        free(keeper->bundle);
        free(keeper);
    }
}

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
#define SUFFIX_BYTES 8u
#define PREFIX_BYTES_MAX (EVENT_RESOURCE_MAX - 1u - 2u * SUFFIX_BYTES)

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

    for (struct lease_keeper **at = &session->keepers.first; *at != NULL;) {
        struct lease_keeper *keeper = *at;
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

static struct lease_keeper *find_by_scope(const struct apm2_session *session, const char *resource,
                                          size_t scope_bytes)
{
    for (struct lease_keeper *at = session->keepers.first; at != NULL; at = at->next)
        if (!at->is_over && at->scope_bytes == scope_bytes &&
            strncmp(at->resource, resource, scope_bytes) == 0)
            return at;
    return NULL;
}

/* Not locked. How many bytes of the resource are its capabilities' prefix. After a refusal all
 * of them, which is safe. False: no answer in time. */
static bool ask_scope(struct apm2_session *session, const char *resource, size_t *ret_bytes,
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
    *ret_bytes = strlen(resource);
    if (json_is_integer(bytes) && (size_t)json_integer_value(bytes) < *ret_bytes)
        *ret_bytes = (size_t)json_integer_value(bytes);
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

static struct lease_keeper *new_keeper(const char *resource, size_t scope_bytes)
{
    struct lease_keeper *keeper = mem_new(1, sizeof(*keeper));
    uint8_t bytes[SUFFIX_BYTES];
    char text[2 * SUFFIX_BYTES + 1];

    randombytes_buf(bytes, sizeof(bytes));
    hex_encode(bytes, sizeof(bytes), text);
    size_t kept = scope_bytes < PREFIX_BYTES_MAX ? scope_bytes : PREFIX_BYTES_MAX;
    memcpy(keeper->resource, resource, kept);
    (void)snprintf(keeper->resource + kept, sizeof(keeper->resource) - kept, "#%s", text);
    keeper->scope_bytes = scope_bytes;
    keeper->asked_ms = clock_boot_ms();
    return keeper;
}

/* Locked, though not all the time. NULL: it was not granted. */
static struct lease_keeper *begin(struct apm2_session *session, const char *resource,
                                  size_t scope_bytes, struct apm2_error_detail *ret_detail)
{
    struct lease_keepers *keepers = &session->keepers;
    struct lease_keeper *keeper = new_keeper(resource, scope_bytes);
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

/* Gives one up, and returns the payload that releases it. NULL: there is none left. */
static json_t *give_up_one(struct apm2_session *session, bool is_idle_only)
{
    char id[2 * APM2_HASH_BYTES + 1];
    json_t *payload = NULL;

    session_lock(session);
    for (struct lease_keeper *at = session->keepers.first; at != NULL && !payload; at = at->next) {
        if (at->is_over || (is_idle_only && at->n_users > 0))
            continue;
        at->is_over = true;
        hex_encode(at->id, sizeof(at->id), id);
        payload = json_pack("{s:s, s:s}", "resource", at->resource, "lease_id", id);
    }
    session_unlock(session);
    return payload;
}

/* What is not released in time expires. */
static void give_up(struct apm2_session *session, bool is_idle_only)
{
    uint64_t end_ms = clock_mono_ms() + END_TIMEOUT_MS;

    for (uint64_t now_ms = clock_mono_ms(); now_ms < end_ms; now_ms = clock_mono_ms()) {
        json_t *payload = give_up_one(session, is_idle_only);
        if (payload == NULL)
            return;
        struct call call = {.verb = NULL};
        (void)session_apply(session, "LeaseReleased", payload, &call, end_ms - now_ms);
    }
}

/* Locked. What another thread is beginning may do for this one, too. */
static struct lease_keeper *await_keeper(struct apm2_session *session, const char *resource,
                                         size_t scope_bytes)
{
    struct lease_keeper *keeper;

    while ((keeper = find_by_scope(session, resource, scope_bytes)) == NULL &&
           session->keepers.is_beginning)
        session_wait(session);
    return keeper;
}

/* Locked. Returns its number; 0 for NULL. */
static uint64_t use(struct lease_keeper *keeper, uint8_t ret_id[APM2_HASH_BYTES])
{
    if (keeper == NULL)
        return 0;
    keeper->n_users++;
    memcpy(ret_id, keeper->id, sizeof(keeper->id));
    return keeper->number;
}

uint64_t lease_keeper_join(struct apm2_session *session, const char *resource,
                           uint8_t ret_id[APM2_HASH_BYTES], struct apm2_error_detail *ret_detail)
{
    size_t scope_bytes;
    if (!ask_scope(session, resource, &scope_bytes, ret_detail))
        return 0;

    session_lock(session);
    uint64_t number = use(find_by_scope(session, resource, scope_bytes), ret_id);
    session_unlock(session);
    give_up(session, true); /* those without leases may take the room that this one needs */
    if (number != 0)
        return number;

    session_lock(session);
    struct lease_keeper *keeper = await_keeper(session, resource, scope_bytes);
    number =
        use(keeper != NULL ? keeper : begin(session, resource, scope_bytes, ret_detail), ret_id);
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

void lease_keepers_end(struct apm2_session *session)
{
    give_up(session, false);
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

/* Leases that a session holds for its program. */
#include "services/libapm2/session.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

#define WATCHES_IN_TTL 4u
#define ASK_EVERY_MS 250u /* while somebody else holds it */
/* After a request in vain, doubled each time: many who wait for one lease would all ask at once,
 * and each request stands in the ledger. */
#define PAUSE_MIN_MS 250u
#define PAUSE_MAX_MS 4000u
/* It ends with the session's lease anyway. */
#define MEMBER_TTL_MS EVENT_TTL_MAX_MS

/* Whether the lease is still there. The session's renewals do not tell: somebody may have released
 * this one alone. Guarded by the session's mutex. */
struct watch {
    struct call call; /* in the session's list while `is_asking` */
    char *args;
    bool is_asking;
    uint64_t asked_ms;
    bool is_lost;
};

struct apm2_held {
    struct apm2_session *session;
    struct apm2_lease lease;
    uint64_t keeper; /* its number: a later one does not keep this lease */
    struct watch *watch;
    char resource[];
};

static void name_holder(char ret_name[EVENT_HOLDER_MAX + 1])
{
    char host[65] = "host";

    (void)gethostname(host, sizeof(host) - 1);
    (void)snprintf(ret_name, EVENT_HOLDER_MAX + 1, "%s:%ld", host, (long)getpid());
}

static struct apm2_held *new_held(struct apm2_session *session, const char *resource)
{
    size_t size = strlen(resource) + 1;
    struct apm2_held *held = mem_new(1, sizeof(*held) + size);

    held->session = session;
    held->watch = mem_new(1, sizeof(*held->watch));
    memcpy(held->resource, resource, size);
    return held;
}

static void free_held(struct apm2_held *held)
{
    struct watch *watch = held->watch;

    lease_keeper_leave(held->session, held->keeper);
    session_lock(held->session);
    if (watch->is_asking)
        session_forget(held->session, &watch->call);
    session_unlock(held->session);
    free(watch->call.answer);
    free(watch->args);
    free(watch);
    free(held);
}

/* One attempt. */
static bool try_take(const struct apm2_wish *wish, const char *holder, struct apm2_held *held,
                     struct call *call)
{
    struct apm2_session *session = held->session;
    uint8_t keeper_id[APM2_HASH_BYTES];
    char id[2 * APM2_HASH_BYTES + 1];

    lease_keeper_leave(session, held->keeper);
    held->keeper = lease_keeper_join(session, wish->resource, keeper_id, &call->why);
    if (held->keeper == 0)
        return false;
    hex_encode(keeper_id, APM2_HASH_BYTES, id);
    json_t *payload = json_pack("{s:s, s:s, s:I, s:s}", "resource", wish->resource, "holder",
                                holder, "ttl_ms", (json_int_t)MEMBER_TTL_MS, "session", id);
    if (!session_apply(session, "LeaseIssued", payload, call, LEASE_CALL_TIMEOUT_MS))
        return false;
    /* An answer that comes late may be about a grant that has ended since. */
    if (call->has_lease && memcmp(call->lease.id, call->grant, sizeof(call->grant)) == 0)
        return true;
    return apm2_fail(&call->why, APM_ERR_LEASE_LOST, "the lease had ended when its grant was told");
}

/* The session's lease was released by somebody else: the next attempt gets another. */
static void note_end(struct apm2_held *held)
{
    session_lock(held->session);
    struct lease_keeper *keeper = lease_keeper_find(held->session, held->keeper);
    if (keeper != NULL)
        keeper->is_over = true;
    session_unlock(held->session);
}

static void note_open(const struct apm2_held *held, const struct call *call)
{
    struct lease_keepers *keepers = &held->session->keepers;

    session_lock(held->session);
    struct open_grant *grant = &keepers->open_grants[keepers->n_open_grants++ % OPEN_GRANTS_MAX];
    grant->keeper = held->keeper;
    memcpy(grant->id, call->grant, sizeof(grant->id));
    session_unlock(held->session);
}

/* The lease in the way is one that this session asked for in vain, as it seemed: it is taken over,
 * once. */
static bool take_over(const struct apm2_held *held, const struct call *call)
{
    struct lease_keepers *keepers = &held->session->keepers;
    bool is_own = false;

    if (!call->has_lease)
        return false;
    session_lock(held->session);
    for (uint32_t i = 0; i < OPEN_GRANTS_MAX && !is_own; i++) {
        struct open_grant *grant = &keepers->open_grants[i];
        is_own = grant->keeper != 0 && grant->keeper == held->keeper &&
                 memcmp(grant->id, call->lease.id, sizeof(grant->id)) == 0;
        if (is_own)
            grant->keeper = 0;
    }
    session_unlock(held->session);
    return is_own;
}

static bool is_passing(const struct call *call)
{
    return strcmp(call->why.error, "LEASE_CONFLICT") == 0 ||
           strcmp(call->why.error, "LEASE_LOST") == 0 ||
           strcmp(call->why.error, "LEASE_NO_SESSION") == 0;
}

/* By what the node knows: this only says when another attempt is worth it. Attempts in vain would
 * stand in the ledger for ever. */
static bool is_taken(struct apm2_session *session, const char *resource)
{
    json_t *json = json_pack("{s:s, s:b}", "resource", resource, "stale", 1);
    char *args = json_dumps(json, JSON_COMPACT);
    char *answer = NULL;
    const struct apm2_question question = {"leases", args, LEASE_CALL_TIMEOUT_MS};

    bool is_told = args != NULL && apm2_session_ask(session, &question, &answer, NULL);
    json_t *body = is_told ? answer_read(answer) : NULL;
    bool is_held = json_array_size(json_object_get(body, "leases")) > 0;
    json_decref(body);
    free(answer);
    free(args);
    json_decref(json);
    return is_held;
}

bool apm2_lease_await(struct apm2_session *session, const char *resource, uint64_t wait_ms)
{
    uint64_t end_ms = clock_boot_ms() + wait_ms;

    while (is_taken(session, resource)) {
        if (clock_boot_ms() >= end_ms)
            return false;
        (void)usleep(ASK_EVERY_MS * 1000u);
    }
    return true;
}

/* Nobody may begin to work with a lease that has ended by this host's clock. */
static bool hand_over(struct apm2_held *held, struct apm2_held **ret_held,
                      struct apm2_error_detail *ret_detail)
{
    if (apm2_held_left_ms(held) > 0) {
        *ret_held = held;
        return true;
    }
    (void)apm2_lease_release(&held, NULL);
    return apm2_fail(
        ret_detail, APM_ERR_FAILED,
        "the lease had expired before the answer arrived: take a longer ttl, unless this host's "
        "clock is wrong");
}

static void pause_until(uint64_t end_ms, uint32_t *pause_ms)
{
    uint64_t now_ms = clock_boot_ms(), left_ms = end_ms > now_ms ? end_ms - now_ms : 0;
    uint64_t ms = *pause_ms / 2 + randombytes_uniform(*pause_ms);

    (void)usleep((useconds_t)(ms < left_ms ? ms : left_ms) * 1000u);
    *pause_ms = 2 * *pause_ms < PAUSE_MAX_MS ? 2 * *pause_ms : PAUSE_MAX_MS;
}

static bool is_resource(const char *name)
{
    size_t size = 0;

    while (name[size] > ' ' && name[size] <= '~')
        size++;
    return name[size] == 0 && size <= EVENT_RESOURCE_MAX;
}

bool apm2_lease_take(struct apm2_session *session, const struct apm2_wish *wish,
                     struct apm2_held **ret_held, struct apm2_error_detail *ret_detail)
{
    uint64_t end_ms = clock_boot_ms() + wish->wait_ms;
    uint32_t pause_ms = PAUSE_MIN_MS;
    char name[EVENT_HOLDER_MAX + 1];

    if (wish->resource == NULL || wish->resource[0] == 0)
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the lease's resource has no name");
    if (!is_resource(wish->resource))
        return apm2_fail(
            ret_detail, APM_ERR_BAD_INPUT,
            "a resource's name must be at most 256 printable ASCII characters, no blanks");
    name_holder(name);
    struct apm2_held *held = new_held(session, wish->resource);
    for (bool is_first = true;; is_first = false) {
        struct call call = {.verb = NULL};
        if (try_take(wish, wish->holder != NULL ? wish->holder : name, held, &call) ||
            take_over(held, &call)) {
            held->lease = call.lease;
            held->watch->asked_ms = clock_boot_ms();
            return hand_over(held, ret_held, ret_detail);
        }
        if (call.is_open)
            note_open(held, &call);
        if (strcmp(call.why.error, "LEASE_NO_SESSION") == 0) {
            note_end(held);
            if (is_first)
                continue;
        }
        if (!is_passing(&call) || clock_boot_ms() >= end_ms) {
            free_held(held);
            return apm2_pass_on(ret_detail, &call.why);
        }
        pause_until(end_ms, &pause_ms);
        uint64_t now_ms = clock_boot_ms();
        (void)apm2_lease_await(session, wish->resource, end_ms > now_ms ? end_ms - now_ms : 0);
    }
}

uint64_t apm2_held_token(const struct apm2_held *held)
{
    return held->lease.token;
}

/* ---- is it still there? ---- */

static char *question_about(const char *resource)
{
    json_t *json = json_pack("{s:s}", "resource", resource);
    char *args = json_dumps(json, JSON_COMPACT);

    MUST(args != NULL); /* the resource's name has been in an event */
    json_decref(json);
    return args;
}

static bool is_in(const char *answer, const struct apm2_held *held)
{
    json_t *body = answer_read(answer);
    const json_t *lease = json_array_get(json_object_get(body, "leases"), 0);
    bool is_there = lease != NULL && json_integer_value(json_object_get(lease, "token")) ==
                                         (json_int_t)held->lease.token;

    json_decref(body);
    return is_there;
}

/* Locked. Asks now and then, for as long as the program wants to know, and does not wait. */
static bool is_known_lost(const struct apm2_held *held, uint64_t now_ms)
{
    struct watch *watch = held->watch;
    struct call *call = &watch->call;

    if (watch->is_asking && call->is_done) {
        session_forget(held->session, call);
        watch->is_asking = false;
        watch->is_lost = call->answer != NULL && !is_in(call->answer, held);
        free(call->answer);
        call->answer = NULL;
    }
    if (watch->is_lost || watch->is_asking ||
        now_ms < watch->asked_ms + held->session->keepers.ttl_ms / WATCHES_IN_TTL)
        return watch->is_lost;
    if (watch->args == NULL)
        watch->args = question_about(held->resource);
    *call = (struct call){.verb = "leases", .args = watch->args, .is_vital = true};
    watch->is_asking = true;
    watch->asked_ms = now_ms;
    session_post(held->session, call, LEASE_CALL_TIMEOUT_MS);
    return false;
}

uint64_t apm2_held_left_ms(const struct apm2_held *held)
{
    uint64_t now_ms = clock_boot_ms();

    session_lock(held->session);
    const struct lease_keeper *keeper = lease_keeper_find(held->session, held->keeper);
    bool is_kept = keeper != NULL && now_ms < keeper->ends_ms && !is_known_lost(held, now_ms);
    uint64_t left_ms = is_kept ? keeper->ends_ms - now_ms : 0;
    session_unlock(held->session);
    return left_ms;
}

static bool fail_lost(const struct apm2_held *held, struct apm2_error_detail *ret_detail)
{
    char text[EVENT_RESOURCE_MAX + 40];

    (void)snprintf(text, sizeof(text), "the lease on %s has ended", held->resource);
    return apm2_fail(ret_detail, APM_ERR_LEASE_LOST, text);
}

bool apm2_lease_check(struct apm2_held *held, struct apm2_error_detail *ret_detail)
{
    uint64_t left_ms = apm2_held_left_ms(held);
    if (left_ms == 0)
        return fail_lost(held, ret_detail);

    char *args = question_about(held->resource);
    struct call call = {.verb = "leases", .args = args, .is_vital = true};
    bool is_told = session_call(held->session, &call, left_ms);
    bool is_there = is_told && is_in(call.answer, held);
    free(call.answer);
    free(args);
    if (!is_told)
        (void)apm2_pass_on(ret_detail, &call.why);
    if (is_told && !is_there) {
        session_lock(held->session);
        held->watch->is_lost = true;
        session_unlock(held->session);
    }
    if (is_told && (!is_there || apm2_held_left_ms(held) == 0))
        return fail_lost(held, ret_detail);
    return is_told;
}

bool apm2_lease_release(struct apm2_held **held, struct apm2_error_detail *ret_detail)
{
    struct call call = {.verb = NULL};
    struct apm2_held *self = *held;
    char id[2 * APM2_HASH_BYTES + 1];
    if (self == NULL)
        return true;

    hex_encode(self->lease.id, APM2_HASH_BYTES, id);
    json_t *payload = json_pack("{s:s, s:s}", "resource", self->resource, "lease_id", id);
    bool is_free =
        session_apply(self->session, "LeaseReleased", payload, &call, LEASE_CALL_TIMEOUT_MS);
    if (!is_free && strcmp(call.why.error, "LEASE_LOST") != 0)
        late_release_add(self->session, self->resource, self->lease.id, self->keeper);
    free_held(self);
    *held = NULL;
    return is_free || apm2_pass_on(ret_detail, &call.why);
}

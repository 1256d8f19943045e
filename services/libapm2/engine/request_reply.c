/* The way in: what the panel's replies mean for the requests. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "services/libapm2/engine/merge.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/engine/request.h"

constexpr unsigned PAUSE_MIN_MS = 30;
constexpr unsigned PAUSE_MAX_MS = 1400;
constexpr unsigned RENEWAL_PAUSE_MAX_MS = 400;
constexpr unsigned OVERTAKEN_MAX = 3;
constexpr unsigned SIGNATURES_MAX = 5;
constexpr unsigned SIGN_AGAIN_MS = 100; /* times the number of earlier attempts */

static bool has_new_key(const struct request *request)
{
    struct engine_key *key = &request->task.engine->key;

    engine_key_read_again(key);
    return key->n_changes != request->key_changes;
}

/* Would the same events fare better with another key or another expiry? */
static bool may_sign_again(const struct request *request, bool has_expired)
{
    if ((request->flags & (REQUEST_NAMED | REQUEST_GIVEN_UP)) != 0 ||
        request->n_signatures >= SIGNATURES_MAX)
        return false;
    return has_new_key(request) || (has_expired && !request->task.engine->has_fixed_expiry);
}

static void sign_again(struct request *request)
{
    request_sign_again(request, (uint64_t)(request->n_signatures - 1) * SIGN_AGAIN_MS);
}

/* A refusal may be one node's word, and so may the height that caused it. The node may also have
 * passed the bundle on, so its events are signed again only once f + 1 validators have refused. */
void request_fail(struct request *request, enum apm2_fate fate)
{
    struct engine *engine = request->task.engine;
    bool has_expired = fate == APM2_FATE_EXPIRED ||
                       refusal_in(&request->receipt.detail).outcome == OUTCOME_EXPIRED;

    /* Bad events among many would otherwise drive the others from node to node. */
    if ((request->flags & REQUEST_BULK) == 0 || (has_expired && !engine->has_fixed_expiry)) {
        engine->failover.has_refused = true;
        engine->height.told_ms = 0;
    }
    if (!may_sign_again(request, has_expired)) {
        request_end(request, fate);
    } else if (request->confirms_refusal) {
        sign_again(request);
    } else {
        request->confirms_refusal = true;
        request_pause(request, 0);
    }
}

void request_settle(struct request *request, const struct apm2_reply *reply)
{
    struct apm2_receipt *receipt = &request->receipt;
    const uint8_t *codes = reply->codes + receipt->position;

    /* Another bundle with the request's nonce was ordered just before this one. Nodes tell the
     * first one's outcome only for bytes that they have not ordered, which a later expiry gives. */
    bool is_second = codes[0] == OUTCOME_REPLAYED && (request->flags & REQUEST_NAMED) != 0;

    if (is_second || (codes[0] == OUTCOME_KEY_ROTATED_AWAY && may_sign_again(request, false))) {
        sign_again(request);
        return;
    }
    memcpy(receipt->bundle, reply->bundle, sizeof(reply->bundle));
    receipt->latency_us = io_now_us() - receipt->sent_us;
    receipt->height = sodium_is_zero(reply->block, sizeof(reply->block)) ? 0 : reply->height;
    receipt->code = codes[0];
    receipt->has_lease = apm2_reply_lease(reply, receipt->position, &receipt->lease);
    receipt->revision = reply_revision(reply, receipt->position);
    uint32_t rejected = 0;
    while (rejected + 1 < request->n_events && codes[rejected] == OUTCOME_APPLIED)
        rejected++;
    reply_note(reply, receipt->position + rejected, receipt->note, sizeof(receipt->note));
    request->codes = mem_new(1, request->n_events);
    memcpy(request->codes, codes, request->n_events);
    request_end(request, APM2_FATE_FINAL);
}

static void on_outcome(struct request *request, const struct apm2_reply *reply)
{
    struct engine_height *height = &request->task.engine->height;
    struct apm2_receipt *receipt = &request->receipt;

    if ((request->flags & REQUEST_NAMED) == 0 &&
        memcmp(receipt->bundle, reply->bundle, sizeof(reply->bundle)) != 0)
        return;
    if (reply->height == 0) {
        receipt->latency_us = io_now_us() - receipt->sent_us;
        request_fail(request, APM2_FATE_EXPIRED);
        return;
    }
    if (reply->n_codes != request->n_events)
        return;
    if (reply->height > height->agreed)
        height->newest = height->agreed = reply->height;
    height->told_ms = io_now_ms();
    if (request->is_in_window)
        window_on_outcome(&request->task.engine->requests.window, window_places(request->n_events),
                          request->began_ms, height->told_ms);
    if (request->carries != nullptr)
        merge_settle(request->carries, reply);
    else
        request_settle(request, reply);
}

static struct typed_reply *keep_typed(const struct apm2_reply *reply)
{
    const struct typed_reply *typed = reply->leases != nullptr ? reply->leases->typed : nullptr;

    if (typed == nullptr)
        return nullptr;
    return typed_reply_copy(typed, mem_resize(nullptr, typed_reply_size(typed)));
}

static void on_answer(struct request *request, const struct apm2_reply *reply)
{
    if (request->read != nullptr)
        request->typed = keep_typed(reply);
    else
        request->answer = mem_strdup(reply->detail);
    request_end(request, APM2_FATE_FINAL);
}

static void on_question_refused(struct request *request)
{
    bool is_once = (request->flags & REQUEST_ONCE) != 0;

    if (has_new_key(request) && !is_once) {
        request_pause(request, 0);
        return;
    }
    request_end(request, APM2_FATE_REFUSED);
}

/* The same request of another host was ordered first, a moment ago: soon its outcome is known. */
static bool is_overtaken(const struct request *request, const struct refusal *refusal)
{
    return (request->flags & REQUEST_NAMED) != 0 && request->n_pauses < OVERTAKEN_MAX &&
           refusal->outcome == OUTCOME_REPLAYED;
}

static void back_off(struct request *request, const struct refusal *refusal)
{
    struct engine *engine = request->task.engine;

    engine->failover.is_failing |=
        refusal->err == APM_ERR_NOT_CURRENT || refusal->kind == REFUSAL_CONNECTIONS;
    if (refusal->err == APM_ERR_BUSY && request->is_in_window)
        window_on_busy(&engine->requests.window, request->began_ms, io_now_ms());
    request_pause(request,
                  backoff_ms(PAUSE_MIN_MS, request->n_pauses++,
                             request_is_priority(request) ? RENEWAL_PAUSE_MAX_MS : PAUSE_MAX_MS));
}

/* The node's sentence stays in front, because it also tells which event was refused. */
static void name_move_to_new_rules(struct apm2_error_detail *detail)
{
    const size_t size = strlen(detail->text);

    (void)snprintf(detail->text + size, sizeof(detail->text) - size, ": %s", RULES_MOVE_TEXT);
}

static void on_refusal(struct request *request, struct apm2_reply *reply)
{
    reply_resolve_pruned(reply, request->signed_ms); /* a panel of one node has not done it */
    refusal_read(reply->error, reply->detail, &request->receipt.detail);
    free(request->refusal);
    request->refusal = request->verb != nullptr ? mem_strdup(reply->detail) : nullptr;
    const struct refusal refusal = refusal_in(&request->receipt.detail);
    if (refusal.needs_newer_rules)
        name_move_to_new_rules(&request->receipt.detail);
    if ((request->flags & REQUEST_ONCE) == 0 &&
        (refusal.is_transient || is_overtaken(request, &refusal))) {
        back_off(request, &refusal);
    } else if (request->verb != nullptr) {
        on_question_refused(request);
    } else {
        request_fail(request, APM2_FATE_REFUSED);
    }
}

void requests_hear(struct engine *engine, const struct apm2_reply *reply)
{
    struct hash_link *entry = hash_table_find(&engine->requests.by_number, reply->request);
    struct request *request = OWNER_OF(entry, struct request, entry);

    if (!request_was_sent(request) || request->state == REQUEST_DONE ||
        (reply->kind == APM2_ANSWER) != (request->verb != nullptr))
        return;
    /* A node that is loading says BUSY for as long as that takes, and another one may serve. */
    bool is_of_first =
        (request->flags & REQUEST_ONCE) == 0 || request->peer == engine_peers(engine)->first;
    if (is_of_first && !refusal_decode(reply->error, "").is_transient) {
        engine->failover.heard_ms = io_now_ms();
        engine->failover.n_fruitless =
            reply->kind == APM2_ACCEPTED ? engine->failover.n_fruitless : 0;
    }
    if (reply->kind == APM2_ACCEPTED)
        return;
    bool is_success =
        reply->kind == APM2_OUTCOME ? reply->height != 0 : apm_err_named(reply->error) == APM_OK;
    /* An outcome settles it even while it waits to be sent again; an old refusal does not. */
    if (!is_success && request->state != REQUEST_SENT)
        return;
    if (reply->kind == APM2_OUTCOME) {
        on_outcome(request, reply);
    } else if (is_success) {
        on_answer(request, reply);
    } else {
        struct apm2_reply refusal = *reply;
        on_refusal(request, &refusal);
    }
}

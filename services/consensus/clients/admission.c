/* Which submissions the executed state refuses, and what their clients are told. */
#include "services/consensus/clients/clients.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/base/bucket.h"
#include "common/pure/event/outcome.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/authority/submission/permit.h"
#include "common/pure/event/refusal.h"

/* Nobody pays for a refused bundle, although its checks may take as long as its execution. So a
 * delegate's refusals get a quarter of the node's time by their prices, after a first two seconds.
 */
constexpr unsigned REFUSAL_US_PER_UNIT = 4;
constexpr unsigned REFUSAL_DEBT_US_MAX = 2000000;

enum apm_err clients_recheck(struct clients *clients, const struct client_ref *client,
                             const struct key *origin, enum wire_id id, const void *message)
{
    if (client->currency != CURRENCY_UNCHECKED)
        return APM_ERR_NOT_CURRENT;
    size_t size = wire_encode(id, message, clients->frame, FRAME_BYTES_MAX);
    struct held_request request = {.client = *client,
                                   .origin = *origin,
                                   .frame = body_new(span_of(clients->frame, size)),
                                   .since_ms = clock_mono_ms()};

    return recheck_hold(&clients->recheck, &request) ? APM_OK : APM_ERR_BUSY;
}

static uint64_t *refusals_paid_us(struct clients *clients, const struct bundle_view *bundle)
{
    uint32_t branch =
        authority_branch_of(replica_authority_now(clients->replica), &bundle->body.actor);

    return &clients->refusals_paid_us[branch % N_ELEMENTS(clients->refusals_paid_us)];
}

static bool is_in_debt(struct clients *clients, const struct bundle_view *bundle)
{
    uint64_t limit_us = clock_mono_us() + REFUSAL_DEBT_US_MAX;

    return clients->all_refusals_paid_us > limit_us &&
           *refusals_paid_us(clients, bundle) > limit_us;
}

static void charge(struct clients *clients, const struct bundle_view *bundle)
{
    uint64_t *paid_us = refusals_paid_us(clients, bundle);
    uint64_t cost_us = (uint64_t)REFUSAL_US_PER_UNIT * (bundle->cost + bundle->surcharge);

    *paid_us = bucket_paid_at_us(*paid_us, cost_us, clock_mono_us());
    if (*paid_us > clients->all_refusals_paid_us)
        clients->all_refusals_paid_us = *paid_us;
}

static void refuse(struct clients *clients, const struct submission *submission,
                   const struct authority_refusal *refusal)
{
    const struct refusal_text why =
        refusal->event < submission->bundle->body.n_events
            ? refusal_of_event(refusal->code, refusal->event, refusal->field, refusal->reason)
            : refusal_of_bundle(refusal->code, nullptr);

    clients_reply(clients, submission->client, &submission->bundle->id, APM_ERR_REJECTED, why.text);
}

/* Released clients take an error's name and exit code only from an outcome, and believe one only if
 * f + 1 validators tell the same. So all tell this one, which names no block. */
static void reject_unordered(struct clients *clients, const struct submission *submission,
                             const struct permit *permit)
{
    const struct bundle_view *bundle = submission->bundle;
    const struct wire_outcome outcome = {.bundle = bundle->id,
                                         .height = OUTCOME_UNORDERED_HEIGHT,
                                         .codes = span_of(permit->codes, bundle->events.n)};

    clients_reply(clients, submission->client, &bundle->id, APM_OK, "");
    clients_send_earlier_outcome(clients, submission->client, &outcome, bundle, nullptr);
}

static void hold(struct clients *clients, const struct submission *submission, enum outcome code)
{
    const struct wire_submit submit = {.request = submission->client->request,
                                       .bundle = submission->bundle->bytes};
    enum apm_err err =
        clients_recheck(clients, submission->client, submission->origin, WIRE_submit, &submit);

    if (err != APM_OK)
        clients_reply(clients, submission->client, &submission->bundle->id, err,
                      code == OUTCOME_EXPIRED || code == OUTCOME_UNKNOWN_TYPE
                          ? "this node would refuse the bundle, but it may be behind"
                          : CLIENTS_RECHECK_TEXT);
}

static bool may_explain(const struct authority *authority, const struct bundle_view *bundle,
                        uint32_t position, uint64_t now_ms)
{
    const struct read_scope scope =
        read_scope_of(authority, &bundle->body.actor, bundle->body.space, now_ms);
    struct read_item item = {.subject = SUBJECT_REFUSAL};
    size_t cursor = 0;

    for (uint32_t i = 0; i <= position; i++)
        (void)blobs_next(&bundle->events, &cursor, &item.event);
    return read_right_allows(&scope, &item);
}

/* A fault of an event comes before its right, as in execution, unless it would tell the signer
 * about a type that it may not read. */
static void check_rights(const struct clients *clients, const struct bundle_view *bundle,
                         struct authority_refusal *refusal, struct permit *ret_permit)
{
    const struct authority *authority = replica_authority_now(clients->replica);
    uint64_t now_ms = driver_agreed_ms(clients->driver);

    if (refusal->code != OUTCOME_APPLIED &&
        (refusal->event == bundle->events.n ||
         may_explain(authority, bundle, refusal->event, now_ms)))
        return;
    authority_permit(authority, bundle, now_ms, ret_permit);
    if (ret_permit->verdict != PERMIT_ORDER)
        *refusal = (struct authority_refusal){ret_permit->codes[ret_permit->position],
                                              ret_permit->position, "", ""};
}

/* An expiry that has not passed is too far ahead, perhaps only of this node. The others may commit
 * that bundle, and a client that took it for expired would sign its events again. */
static bool may_come_of_lag(enum outcome code)
{
    return code == OUTCOME_UNKNOWN_ACTOR || code == OUTCOME_UNKNOWN_NAMESPACE ||
           code == OUTCOME_UNKNOWN_TYPE || code == OUTCOME_EXPIRED;
}

bool clients_turn_away(struct clients *clients, const struct submission *submission)
{
    const struct bundle_view *bundle = submission->bundle;
    bool is_current = submission->client->currency == CURRENCY_CONFIRMED;
    UNCLEARED struct permit permit;

    if (submission->body != nullptr && !is_current && is_in_debt(clients, bundle)) {
        metric_add(clients->env->metrics, METRIC_busy_total, LABEL_rate, 1);
        clients_reply(clients, submission->client, &bundle->id, APM_ERR_BUSY,
                      "too many bundles of this key's delegate were refused just now");
        return true;
    }
    struct authority_refusal refusal = clients_admit(clients, bundle);
    permit.verdict = PERMIT_ORDER;
    if (submission->body != nullptr)
        check_rights(clients, bundle, &refusal, &permit);
    if (refusal.code == OUTCOME_APPLIED)
        return false;
    /* It may have taken effect before: the state forgets a bundle once it has expired. */
    if (refusal.code == OUTCOME_REPLAYED ||
        (refusal.code == OUTCOME_EXPIRED && clients_has_expired(clients, bundle))) {
        past_outcome_answer(clients, submission->client, bundle, submission->body);
        return true;
    }
    if (submission->body != nullptr)
        charge(clients, bundle);
    if (!is_current && (permit.verdict != PERMIT_ORDER || may_come_of_lag(refusal.code))) {
        hold(clients, submission, refusal.code);
        return true;
    }
    metric_add(clients->env->metrics, METRIC_client_refused_total,
               clients_refusal_label(refusal.code), 1);
    denials_log_bundle(&clients->denials, replica_authority_now(clients->replica), bundle, &refusal,
                       submission->body != nullptr);
    if (permit.verdict == PERMIT_NONE)
        reject_unordered(clients, submission, &permit);
    else
        refuse(clients, submission, &refusal);
    return true;
}

bool clients_is_admitted(const struct clients *clients, const struct client_ref *client)
{
    return client->kind != CLIENT_REMOTE ||
           client_listener_knows(clients->listener, &client->route);
}

uint32_t clients_count_admitted(const struct clients *clients)
{
    return clients->listener != nullptr ? client_listener_count_admitted(clients->listener) : 0;
}

bool clients_admit_connection(struct clients *clients, const struct client_ref *client,
                              const struct key *actor, enum when_full when_full)
{
    uint32_t tenant = authority_branch_of(replica_authority_now(clients->replica), actor);

    if (client_listener_admit(clients->listener, &client->route, tenant,
                              when_full == WHEN_FULL_RESERVE) ||
        when_full != WHEN_FULL_REFUSE)
        return true;
    metric_add(clients->env->metrics, METRIC_busy_total, LABEL_connections, 1);
    LOG_WARN("client_refused", F_STR("why", "client_connections_max is reached"),
             F_HEX("actor", span_of(actor->b, sizeof(actor->b))));
    return false;
}

/* A client's change of the validators is refused if too few of them would work afterwards. */
#include "services/consensus/clients/clients.h"

#include "common/platform/keys/succession.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/pure/event/approval.h"
#include "common/pure/governance/headcount.h"
#include "services/consensus/query/query.h"

/* The command submits the change at once; this leaves time to type a passphrase. */
constexpr unsigned FORCE_MS = 120000;

enum apm_err query_force(struct clients *clients, struct query_args *args, struct buf *ret_body)
{
    if (!query_hash(args, "content", &clients->forced)) {
        admin_error_body(ret_body, "content: 64 hex digits expected", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    clients->forced_until_ms = clock_mono_ms() + FORCE_MS;
    return admin_body(json_object(), ret_body);
}

struct change {
    struct hash content; /* what was approved; zero for a candidate's own request */
    struct headcount count;
};

/* Returns the change's approvals. */
static struct span read_approved(const struct bundle_view *bundle, struct hash *ret_content)
{
    union event_payload payload;
    struct wire_event event;
    struct span bytes;
    size_t cursor = 0;

    if (!blobs_next(&bundle->events, &cursor, &bytes) ||
        wire_decode_as(WIRE_event, bytes, &event) != WIRE_OK)
        return span_of(nullptr, 0);
    const enum event_type type = event_type_of(event.type);
    if (!approval_is_needed(type) ||
        event_payload_decode(type, event.payload, &payload).verdict != PAYLOAD_OK)
        return span_of(nullptr, 0);
    *ret_content = approval_content(&bundle->body.chain, type, &payload);
    return *approvals_of(type, &payload);
}

/* False: the bundle would leave the validators as they are, or be rejected. */
static bool read_change(const struct clients *clients, const struct bundle_view *bundle,
                        uint64_t working, struct change *ret_change)
{
    const struct membership *members = clients->roster->members;
    struct members now = {.n = members->n}, next = {.n = 0};

    if (authority_judge_change(replica_authority(clients->replica), bundle,
                               clients->driver->view.committed.height + 1,
                               driver_next_block_ms(clients->driver), &next) != OUTCOME_APPLIED)
        return false;
    for (uint32_t i = 0; i < now.n; i++)
        now.list[i] = member_of_card(&members->cards[i]);
    *ret_change = (struct change){.content = {{0}}};
    const struct span approvals = read_approved(bundle, &ret_change->content);
    ret_change->count = headcount_after(&now, working, &next, approvals);
    return ret_change->count.changes_set;
}

/* Two changes that are each harmless may end the quorum together. */
static bool is_another_waiting(const struct clients *clients)
{
    const struct mempool_chain none = {nullptr, 0};
    struct mempool_pending pending;
    struct change change;

    mempool_look_pending(clients->mempool, &none, &pending);
    const struct body *body =
        pending.has_config ? mempool_body(clients->mempool, &pending.config) : nullptr;
    if (body == nullptr)
        return false;
    const struct bundle_view bundle = bundle_reopen(body_span(body), &pending.config);
    return read_change(clients, &bundle, 0, &change);
}

static bool is_forced(const struct clients *clients, const struct change *change)
{
    return clock_mono_ms() < clients->forced_until_ms && !hash_is_zero(&change->content) &&
           hash_eq(&clients->forced, &change->content);
}

bool quorum_guard_objects(const struct clients *clients, const struct bundle_view *bundle,
                          uint64_t working)
{
    struct change change;

    return read_change(clients, bundle, working, &change) && headcount_ends_quorum(&change.count) &&
           !is_forced(clients, &change);
}

enum apm_err quorum_guard_check(const struct clients *clients, const struct bundle_view *bundle,
                                uint64_t working, struct error_detail *ret_detail)
{
    struct change change;

    if (!bundle->is_config || !read_change(clients, bundle, working, &change))
        return APM_OK;
    const struct headcount *count = &change.count;
    if (headcount_ends_quorum(count) && !is_forced(clients, &change)) {
        LOG_WARN("change_ends_quorum", F_HASH("bundle", &bundle->id),
                 F_U64("working", count->n_working), F_U64("quorum", count->quorum));
        return explain(ret_detail, APM_ERR_REJECTED,
                       "after this change only %u of %u validators would work, and a quorum takes "
                       "%u. Get the others to work first, or type on this node's host: apm2 "
                       "governance submit ID|FILE --force",
                       count->n_working, count->n, count->quorum);
    }
    if (is_another_waiting(clients))
        return explain(ret_detail, APM_ERR_BUSY,
                       "another change of the validators is waiting for a decision");
    return APM_OK;
}

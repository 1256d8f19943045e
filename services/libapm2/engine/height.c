#include "services/libapm2/engine/height.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/cert/cert.h"
#include "common/platform/json/json_field.h"

/* Both get the allowance for a round trip on top. Until the other peers are asked: */
constexpr unsigned WIDEN_MS = 50;
/* From the first answer until fewer than a quorum will do. Calling a key unknown takes longer. */
constexpr unsigned QUORUM_MS = 500;
constexpr unsigned UNKNOWN_MS = 2000;

static struct account_poll *poll_of(struct fanout *fanout)
{
    return OWNER_OF(fanout, struct account_poll, fanout);
}

static void reset(struct fanout *fanout, uint64_t now_ms)
{
    const struct peer_table *peers = engine_peers(fanout->owner->engine);

    poll_of(fanout)->answered = 0;
    poll_of(fanout)->began_ms = now_ms;
    fanout_widen(fanout, peer_table_fill(peers, peer_table_usual(peers) | peer_bit(peers->first),
                                         UINT64_MAX, quorum_size(peers->n)));
}

static bool has_renewal(const struct engine *engine)
{
    for (struct list_link *link = engine->requests.unsigned_ones.first; link != nullptr;
         link = link->next)
        if (request_is_priority(OWNER_OF(link, struct request, link)))
            return true;
    return engine->is_for_renewal;
}

static struct fanout_query query(struct fanout *fanout, uint32_t)
{
    const uint8_t *actor = apm2_key_public(&fanout->owner->engine->key.key);

    return fanout_query_of(
        "account", json_pack("{s:o, s:o*}", "actor", json_of_hex(actor, APM2_HASH_BYTES), "renewal",
                             has_renewal(fanout->owner->engine) ? json_true() : nullptr));
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms)
{
    struct account_poll *poll = poll_of(fanout);

    if ((*reply)->answer == nullptr) {
        poll->refusal = (*reply)->receipt.detail;
        fanout->owner->engine->failover.has_refused |= fanout->n_peers == 1;
        return FANOUT_RETRY;
    }
    json_t *body = answer_read((*reply)->answer);
    uint64_t height = (uint64_t)json_integer_value(json_object_get(body, "height"));
    uint32_t at = peer_set_count(poll->answered);
    for (; at > 0 && poll->heights[at - 1] < height; at--)
        poll->heights[at] = poll->heights[at - 1];
    poll->heights[at] = height;
    poll->is_known |= json_is_true(json_object_get(body, "known"));
    json_decref(body);
    if (poll->answered == 0)
        poll->answered_ms = now_ms;
    poll->answered |= peer_bit(peer);
    return FANOUT_HEARD;
}

static const struct fanout_rules rules = {RETRY_SILENCE_MS, reset, query, hear};

struct account_poll *account_poll_new(struct task *owner)
{
    struct account_poll *poll = mem_new(1, sizeof(*poll));

    poll->fanout = (struct fanout){.owner = owner, .rules = &rules};
    return poll;
}

void account_poll_free(struct account_poll **poll)
{
    if (*poll != nullptr)
        fanout_release(&(*poll)->fanout);
    free(*poll);
    *poll = nullptr;
}

/* A bundle that was sent through the last free node could not be confirmed. */
static bool are_too_many_full(const struct account_poll *poll)
{
    const struct peer_table *peers = engine_peers(poll->fanout.owner->engine);

    return peers->n -
               peer_set_count(peer_table_where(peers, link_is_over_limit) & ~poll->answered) <
           peers->n_needed;
}

static uint64_t done_ms(const struct account_poll *poll)
{
    const struct fanout *fanout = &poll->fanout;
    const struct engine *engine = fanout->owner->engine;
    const struct peer_table *peers = engine_peers(engine);
    uint64_t awaited = peer_table_all(peers) & ~poll->answered & ~fanout->failing;
    uint32_t n = peer_set_count(poll->answered);

    if (n == 0 || (engine->is_only_node && !peer_set_has(poll->answered, peers->first)) ||
        are_too_many_full(poll))
        return CLOCK_NEVER;
    if (n >= quorum_size(peers->n) || (awaited == 0 && poll->is_known))
        return 0;
    if (!poll->is_known && n < peers->n_needed && awaited != 0)
        return CLOCK_NEVER;
    return poll->answered_ms + peers->allowance_ms + (poll->is_known ? QUORUM_MS : UNKNOWN_MS);
}

bool account_poll_step(struct account_poll *poll, uint64_t now_ms)
{
    struct fanout *fanout = &poll->fanout;
    struct engine *engine = fanout->owner->engine;

    fanout_collect(fanout, now_ms);
    uint64_t widen_ms = poll->began_ms + WIDEN_MS + engine_allowance_ms(engine);
    if (now_ms >= widen_ms || fanout->failing != 0)
        fanout_widen(fanout, UINT64_MAX);
    else
        task_at(fanout->owner, widen_ms);
    if (now_ms < done_ms(poll)) {
        fanout_send(fanout, now_ms);
        task_at(fanout->owner, done_ms(poll));
        return false;
    }
    /* The f highest may be made up. With fewer than a quorum, the others may all be behind. */
    bool has_quorum = peer_set_count(poll->answered) >= quorum_size(fanout->n_peers);
    uint64_t told = poll->heights[has_quorum ? faulty_max(fanout->n_peers) : 0];
    engine->height.newest = told > engine->height.agreed ? told : engine->height.agreed;
    engine->height.told_ms = poll->is_known ? now_ms : 0;
    return true;
}

void account_poll_explain(const struct account_poll *poll, struct apm2_error_detail *ret_detail)
{
    const struct peer_table *peers = engine_peers(poll->fanout.owner->engine);

    if (poll->refusal.error[0] != 0)
        *ret_detail = poll->refusal;
    else if ((poll->fanout.reached & ~poll->answered) != 0 &&
             peer_table_where(peers, link_is_over_limit) == 0)
        peer_table_fail(peers, APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, ret_detail);
    else
        peer_table_explain_unsent(peers, ret_detail);
}

/* Busy nodes must not keep a renewal waiting, so it makes do with the last known height. */
static void step(struct task *task, uint64_t now_ms)
{
    struct engine *engine = task->engine;
    struct account_poll **poll = &engine->height.poll;
    const struct list *waiting = &engine->requests.unsigned_ones;

    if (*poll == nullptr)
        *poll = account_poll_new(task);
    bool is_done = waiting->first != nullptr && account_poll_step(*poll, now_ms);
    bool is_busy =
        apm_err_named((*poll)->refusal.error) == APM_ERR_BUSY || are_too_many_full(*poll);
    for (struct list_link *link = waiting->first, *next; link != nullptr && (is_done || is_busy);
         link = next) {
        struct request *request = OWNER_OF(link, struct request, link);
        next = link->next;
        if (is_done || (request_is_priority(request) && engine->height.newest != 0))
            request_proceed(request, !is_done || (*poll)->is_known, now_ms);
    }
    if (waiting->first == nullptr)
        account_poll_free(poll);
}

void height_init(struct engine *engine)
{
    engine->height.task = (struct task){.engine = engine, .step = step};
}

void height_follow_recovery(struct engine *engine)
{
    struct engine_height *height = &engine->height;

    if (height->recovered_epoch != engine->cluster->recovered_epoch)
        height->agreed = height->told_ms = 0;
    height->recovered_epoch = engine->cluster->recovered_epoch;
}

#include "services/libapm2/observe/gather.h"

#include <stdlib.h>

#include "common/platform/json/json_read.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/base/failure.h"

/* After so long another node is asked too, and after PATIENT times that fewer answers will do. */
constexpr unsigned SLOW_MS = 1000;
constexpr unsigned PATIENT = 3;
/* A node that was silent is asked last for a while, and is hardly waited for. */
constexpr unsigned SUSPECT_MS = 15000;
constexpr unsigned SUSPECT_SLOW_MS = 50;

struct suspects {
    uint64_t until_ms[VALIDATORS_MAX];
};

static uint64_t *suspicion_of(const struct gather *gather, uint32_t peer)
{
    static const struct engine_part part = {.size = sizeof(struct suspects)};

    return &((struct suspects *)engine_part(gather->fanout.owner->engine, &part))->until_ms[peer];
}

static const struct peer_table *peers_of(const struct gather *gather)
{
    return engine_peers(gather->fanout.owner->engine);
}

const char *gather_node(const struct gather *gather, uint32_t peer)
{
    return peers_of(gather)->by_peer[peer]->node;
}

static void forget(struct gather *gather)
{
    for (; gather->known != 0; gather->known &= gather->known - 1)
        json_decref(gather->peers[peer_set_first(gather->known)].answer);
    free(gather->peers);
    gather->peers = nullptr;
    gather->answered = gather->refused = gather->busy = gather->unsure = 0;
}

static void reset(struct fanout *fanout, uint64_t)
{
    struct gather *gather = OWNER_OF(fanout, struct gather, fanout);

    gather->was_renumbered |= gather->report.size > 0 && (gather->answered | gather->unsure) != 0;
    forget(gather);
    gather->peers = mem_new(fanout->n_peers, sizeof(*gather->peers));
}

static struct fanout_query query(struct fanout *fanout, uint32_t)
{
    const struct gather *gather = OWNER_OF(fanout, struct gather, fanout);

    fanout->report = gather->report;
    return (struct fanout_query){
        "observations", gather->args != nullptr ? json_dumps(gather->args, JSON_COMPACT) : nullptr,
        gather->hold_ms, nullptr};
}

/* This allows more than answer_read: a full page may end with a value and a defect that each
 * consist of 65,000 empty objects. */
static json_t *read_answer(const char *text)
{
    struct error_detail detail;

    return json_check_cost(log_text(text), 96u * MIB, &detail) == APM_OK
               ? json_loads(text, JSON_ALLOW_NUL, nullptr)
               : nullptr;
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms)
{
    struct gather *gather = OWNER_OF(fanout, struct gather, fanout);
    struct gather_peer *own = &gather->peers[peer];

    own->heard_ms = now_ms;
    *suspicion_of(gather, peer) = 0;
    gather->busy &= ~peer_bit(peer);
    gather->refused &= ~peer_bit(peer);
    if (fanout->peers[peer].n_failures == 0 || own->why.error[0] != 0)
        gather->unsure &= ~peer_bit(peer);
    if (peer_set_has(gather->known, peer))
        json_decref(own->answer);
    gather->known &= ~peer_bit(peer);
    own->answer = (*reply)->answer != nullptr ? read_answer((*reply)->answer) : nullptr;
    if (json_is_object(own->answer)) {
        gather->answered |= peer_bit(peer);
        gather->known |= peer_bit(peer);
        return FANOUT_HEARD;
    }
    json_decref(own->answer);
    own->why = (*reply)->receipt.detail;
    if ((*reply)->answer != nullptr)
        (void)apm2_fail(&own->why, APM_ERR_FAILED, "a node sent an unreadable answer");
    const struct refusal refusal = refusal_in(&own->why);
    gather->busy |= refusal.err == APM_ERR_BUSY ? peer_bit(peer) : 0;
    if (refusal.is_transient || refusal.err == APM_ERR_UNREACHABLE ||
        refusal.err == APM_ERR_DB_UNREACHABLE) {
        fanout->owner->engine->failover.is_failing |= fanout->n_peers == 1;
        return FANOUT_RETRY;
    }
    gather->refused |= peer_bit(peer);
    return FANOUT_HEARD;
}

void gather_begin(struct gather *gather, struct task *owner)
{
    static const struct fanout_rules rules = {RETRY_PATIENCE_MS, reset, query, hear};

    forget(gather);
    fanout_release(&gather->fanout);
    gather->fanout = (struct fanout){.owner = owner, .rules = &rules};
}

void gather_repeat(struct gather *gather)
{
    gather->fanout.called &= ~(gather->answered | gather->refused);
    gather->answered = gather->refused = 0;
}

void gather_release(struct gather *gather)
{
    gather_begin(gather, gather->fanout.owner);
    json_decref(gather->args);
    gather->args = nullptr;
}

void gather_collect(struct gather *gather, uint64_t now_ms)
{
    fanout_collect(&gather->fanout, now_ms);
    if (gather->report.size > 0 && gather->report.size < GATHER_SMALL_BYTES)
        return; /* it only waits behind a transfer, so another node should get it */
    const uint64_t travelling = fanout_travelling(&gather->fanout);
    for (uint64_t left = travelling; left != 0; left &= left - 1)
        gather->peers[peer_set_first(left)].moved_ms = now_ms;
    if (travelling != 0)
        task_at(gather->fanout.owner, now_ms + LINK_TRANSFER_POLL_MS);
}

/* The peers that may still answer within `patience` times the usual. */
static uint64_t find_awaited(const struct gather *gather, uint32_t patience, uint64_t now_ms)
{
    const struct fanout *fanout = &gather->fanout;
    uint64_t awaited =
        fanout->called & ~gather->answered & ~gather->refused & (~fanout->failing | gather->busy);

    for (uint32_t i = 0; i < fanout->n_peers; i++) {
        const struct fanout_peer *peer = &fanout->peers[i];
        const bool is_sent = peer->request != nullptr && !peer_set_has(gather->busy, i);
        const uint64_t since_ms =
            is_sent ? max_u64(peer->asked_ms + peer->hold_ms, gather->peers[i].moved_ms)
                    : gather->peers[i].called_ms;
        const bool is_suspect = now_ms < *suspicion_of(gather, i);
        const uint64_t until_ms = since_ms + patience * ((is_suspect ? SUSPECT_SLOW_MS : SLOW_MS) +
                                                         peers_of(gather)->allowance_ms);
        if (peer_set_has(awaited, i) && now_ms < until_ms)
            task_at(fanout->owner, until_ms);
        else
            awaited &= ~peer_bit(i);
    }
    return awaited;
}

/* A node that does not know of its removal answers with values that never change. */
static bool has_left_the_validators(const struct link *link)
{
    const struct membership *members = &link->cluster->newest->members;

    return member_index(members, link->node) == members->n;
}

static uint64_t choose_next(const struct gather *gather, uint64_t now_ms)
{
    const struct peer_table *peers = peers_of(gather);
    const uint64_t left = peer_table_all(peers) & ~gather->fanout.called & ~gather->shunned;
    uint64_t good = left & ~peer_table_where(peers, link_is_of_little_use) &
                    ~peer_table_where(peers, has_left_the_validators);

    for (uint32_t i = 0; i < peers->n; i++) {
        if (peer_set_has(good, i) && strcmp(gather_node(gather, i), gather->preferred) == 0)
            return peer_bit(i);
        if (now_ms < *suspicion_of(gather, i))
            good &= ~peer_bit(i);
    }
    return peer_table_fill(peers, 0, good != 0 ? good : left, 1);
}

bool gather_gather(struct gather *gather, uint32_t n_wanted, uint64_t now_ms)
{
    struct fanout *fanout = &gather->fanout;
    uint64_t counted = gather->answered | find_awaited(gather, 1, now_ms), next = 0;

    while (peer_set_count(counted) < n_wanted && (next = choose_next(gather, now_ms)) != 0) {
        gather->peers[peer_set_first(next)].called_ms = now_ms;
        fanout_widen(fanout, next);
        counted |= next;
    }
    if (peer_set_count(gather->answered) < n_wanted) {
        fanout_send(fanout, now_ms);
        for (uint32_t i = 0; i < fanout->n_peers; i++)
            gather->unsure |= fanout->peers[i].request != nullptr ? peer_bit(i) : 0;
        if ((find_awaited(gather, 1, now_ms) | find_awaited(gather, PATIENT, now_ms)) != 0)
            return false;
    }
    for (uint32_t i = 0; i < fanout->n_peers && gather->answered != 0; i++)
        if (peer_set_has(fanout->called & ~counted, i) && gather->peers[i].why.error[0] == 0 &&
            now_ms >= *suspicion_of(gather, i))
            *suspicion_of(gather, i) = now_ms + SUSPECT_MS;
    return true;
}

bool gather_has_busy_node(const struct gather *gather, uint64_t now_ms)
{
    const uint64_t patience_ms =
        RETRY_PATIENCE_MS + gather->hold_ms + peers_of(gather)->allowance_ms;

    for (uint64_t left = gather->busy; left != 0; left &= left - 1)
        if (now_ms < gather->peers[peer_set_first(left)].heard_ms + patience_ms)
            return true;
    /* The link to a node that has no free connection pauses for longer than that. */
    return (gather->busy & peer_table_where(peers_of(gather), link_is_over_limit)) != 0;
}

uint32_t gather_explain(const struct gather *gather, struct apm2_error_detail *ret_detail)
{
    const uint32_t n = gather->fanout.n_peers;
    uint32_t most = 0;

    if (gather->fanout.reached == 0)
        peer_table_explain_unsent(peers_of(gather), ret_detail);
    else
        peer_table_fail(peers_of(gather), APM_ERR_TIMED_OUT, NO_ANSWER_TEXT, ret_detail);
    for (uint32_t i = 0; i < n; i++) {
        const struct apm2_error_detail *why = &gather->peers[i].why;
        uint32_t n_alike = 0;
        for (uint32_t k = 0; k < n; k++)
            n_alike += peer_set_has(gather->refused, k) &&
                       strcmp(gather->peers[k].why.error, why->error) == 0;
        if (why->error[0] != 0 && !peer_set_has(gather->answered, i) && n_alike >= most) {
            *ret_detail = *why;
            most = n_alike;
        }
    }
    return most;
}

/* When the node fetches old blocks that it should have. A job does the work (ledger_refill.h). */
#include "services/consensus/pruning/pruner.h"

#include <poll.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/retention_rule.h"
#include "common/pure/governance/rules.h"

constexpr unsigned BEHIND_MS = 200;
constexpr unsigned REST_MAX_MS = 2000;
constexpr unsigned RETRY_MIN_MS = 500;
constexpr unsigned RETRY_MAX_MS = 60000;
/* Old blocks must not take the room that new ones need. */
#define FREE_BYTES_LEAST (256u * MIB)

/* This time is never earlier than pruning's, so that no block is pruned and fetched in turns. */
static struct prune_rule rule_of(const struct pruner *pruner)
{
    struct prune_rule rule = retention_rule_of(pruner->env->conf, driver_now_ms(pruner->driver));

    rule.is_size_reached = rule.keep_bytes <= pruner->pruned_to_bytes;
    return rule;
}

static struct missing_history find_missing(const struct pruner *pruner)
{
    const struct anchor *floor = store_floor(pruner->store);
    const struct prune_rule rule = rule_of(pruner);
    const struct floor_facts facts = {
        floor->height, floor->time_ms, pruner->driver->view.committed.height,
        pruner->kept.after == floor->height ? pruner->kept.bytes : UINT64_MAX};

    return (struct missing_history){pruner->keeps_all ? 1 : 0,
                                    prune_rule_keeps_floor(&rule, &facts) ? floor->height : 0,
                                    pruner->hole};
}

struct missing_history refill_missing(const struct pruner *pruner)
{
    if (pruner->driver->phase == NODE_LOADING || store_floor(pruner->store)->height == 0 ||
        (!conf_bool(pruner->env->conf, SETTING_ledger_refill) && !pruner->refill.is_asked))
        return (struct missing_history){.last = 0};
    return find_missing(pruner);
}

static bool is_needed(const struct pruner *pruner)
{
    const struct missing_history missing = refill_missing(pruner);

    return missing.last > 0 || missing.hole.last > 0;
}

static uint64_t able_peers(const struct pruner *pruner)
{
    uint64_t able = 0;

    for (uint32_t i = 0; i < pruner->roster->members->n; i++)
        if (i != pruner->roster->self)
            able |= UINT64_C(1) << i;
    return able & peers_heard_set(pruner->peers);
}

/* ---- the end of an attempt ---- */

static void fail(struct pruner *pruner, const struct ledger_error *why, uint64_t now_ms)
{
    struct refill *refill = &pruner->refill;

    if (strcmp(why->message, refill->trouble.message) != 0)
        LOG_WARN("history_missing", F_U64("floor", store_floor(pruner->store)->height),
                 F_STR("why", why->message), F_STR("next", "apm2 consensus status"));
    refill->trouble = *why;
    refill->is_asked = false;
    refill->retry_ms =
        refill->retry_ms < RETRY_MAX_MS / 2 ? 2 * refill->retry_ms + RETRY_MIN_MS : RETRY_MAX_MS;
    refill->due_ms = now_ms + refill->retry_ms;
}

static const char *name_of_refused(const struct pruner *pruner)
{
    const uint32_t peer = pruner->job->refused;

    return peer < VALIDATORS_MAX ? roster_name_of(pruner->roster, peer) : "the archive";
}

static struct ledger_error explain_failure(const struct pruner *pruner)
{
    const struct prune_job *job = pruner->job;
    const uint32_t n_asked = (uint32_t)__builtin_popcountll(job->peers);
    struct ledger_error why = job->error;

    if (job->err != APM_ERR_NOT_FOUND)
        return why;
    if (job->refusal.err != APM_OK)
        (void)ledger_fail(&why, job->err, "%s is of no use: %s", name_of_refused(pruner),
                          job->refusal.message);
    else
        (void)ledger_fail(
            &why, job->err, "no peer has them in its database%s",
            n_asked + 1 < pruner->roster->members->n ? ", except perhaps one that is away" : "");
    return why;
}

/* Resting as long as it worked leaves the node at least half of its time for new blocks. */
static void end_attempt(struct pruner *pruner, uint64_t now_ms)
{
    const struct prune_job *job = pruner->job;
    struct refill *refill = &pruner->refill;
    const uint64_t took_ms = now_ms - refill->began_ms;

    pruner_take_floor(pruner);
    refill->peer = job->peer;
    refill->silent = history_fetch_silent(job->fetch);
    refill->n_blocks += job->n_refilled;
    if (job->refusal.err != APM_OK)
        LOG_WARN("history_refused", F_STR("source", name_of_refused(pruner)),
                 F_STR("why", job->refusal.message));
    if (job->n_refilled > 0)
        LOG_INFO("refilled", F_U64("floor", job->raised.floor.height),
                 F_U64("blocks", job->n_refilled));
    if (job->err == APM_OK || job->err == APM_ERR_BUSY || job->progress.is_cancelled) {
        refill->trouble = (struct ledger_error){0};
        refill->retry_ms = 0;
        refill->due_ms = now_ms + (took_ms < REST_MAX_MS ? took_ms : REST_MAX_MS) +
                         (job->n_refilled == 0 ? BEHIND_MS : 0);
        refill->is_asked = refill->is_asked && is_needed(pruner);
    } else {
        const struct ledger_error why = explain_failure(pruner);
        fail(pruner, &why, now_ms);
    }
    pruner_end_job(pruner);
    pruner->stage = PASS_NONE;
}

/* ---- an attempt ---- */

static bool send_request(void *arg, short)
{
    struct pruner *pruner = arg;
    struct wire_history_request request;

    for (uint64_t to = history_fetch_take(pruner->job->fetch, &request); to != 0; to &= to - 1)
        peers_send(pruner->peers, (uint32_t)__builtin_ctzll(to), WIRE_history_request, &request);
    return false;
}

void refill_hear(struct pruner *pruner, uint32_t from, const struct wire_history *answer)
{
    if (pruner->stage == PASS_REFILLING)
        history_fetch_hear(pruner->job->fetch, from, answer);
}

static enum apm_err begin_attempt(struct pruner *pruner, struct ledger_error *error)
{
    if (refill_missing(pruner).last > 0 &&
        (store_is_full(pruner->store) || pruner_free_bytes(pruner) < FREE_BYTES_LEAST))
        return ledger_fail(error, APM_ERR_NO_SPACE,
                           "less than %u MiB are free on the disk of its database",
                           (unsigned)(FREE_BYTES_LEAST / MIB));
    struct prune_job *job = pruner_new_job(pruner, JOB_REFILL);
    job->rule = rule_of(pruner);
    job->peers = pruner->refill.peers;
    job->peer = pruner->refill.peer;
    job->fetch = history_fetch_new(&job->progress, faulty_max(pruner->roster->members->n),
                                   pruner->refill.silent);
    if (job->fetch != nullptr)
        history_fetch_watch(job->fetch, job->peers, line_inflow(pruner->peers));
    if (!pruner_start_job(pruner, job, PASS_REFILLING))
        return ledger_fail(error, APM_ERR_NO_DESCRIPTORS, "%s",
                           apm_err_text(APM_ERR_NO_DESCRIPTORS));
    loop_add_fd(pruner->env->loop, history_fetch_fd(job->fetch), POLLIN,
                (struct loop_fn){send_request, pruner});
    return APM_OK;
}

/* A peer that has come since the last attempt may have the blocks. */
uint64_t refill_deadline(const struct pruner *pruner)
{
    if (pruner->driver->phase != NODE_RUNNING || !store_is_up(pruner->store) ||
        (!pruner->refill.is_asked && !is_needed(pruner)))
        return CLOCK_NEVER;
    return (able_peers(pruner) & ~pruner->refill.peers) != 0 ? 0 : pruner->refill.due_ms;
}

/* Catching up comes first, and stamps need witnesses. */
static bool must_wait(const struct pruner *pruner)
{
    return peers_tip_height(pruner->peers) > pruner->driver->view.executed_height + CHAIN_WINDOW ||
           (uint32_t)__builtin_popcountll(peers_heard_set(pruner->peers)) <
               quorum_size(pruner->roster->members->n);
}

void refill_turn(struct pruner *pruner, uint64_t now_ms)
{
    struct refill *refill = &pruner->refill;
    struct ledger_error error;

    if (pruner->stage == PASS_REFILLING) {
        history_fetch_watch(pruner->job->fetch, able_peers(pruner), line_inflow(pruner->peers));
        if (blocking_call_is_done(pruner->call))
            end_attempt(pruner, now_ms);
    } else if (now_ms >= refill_deadline(pruner)) {
        refill->peers = able_peers(pruner);
        refill->began_ms = now_ms;
        refill->due_ms = now_ms + BEHIND_MS;
        if ((refill->is_asked || !must_wait(pruner)) && begin_attempt(pruner, &error) != APM_OK)
            fail(pruner, &error, now_ms);
    }
}

void refill_restart(struct pruner *pruner)
{
    if (pruner->stage == PASS_REFILLING)
        pruner->job->progress.is_cancelled = true;
    pruner->refill.due_ms = pruner->refill.retry_ms = 0;
    pruner->refill.trouble = (struct ledger_error){0};
}

/* Bundles that other validators pass on. They pass the same checks as a client's, with one
 * difference: their sender may have executed a block that is still on its way here, so that the
 * signing key is not known yet. Such a bundle is kept aside and judged again after the next block.
 * Its signature is checked only when its signer is known, or when a block lists it. */
#include "services/consensus/payload/payload.h"

#include "common/platform/os/clock.h"
#include "common/pure/base/hash_many.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/peers/outbox.h"

/* Bundles whose ids are hashed together. */
constexpr unsigned GROUP_MAX = 32;

static void count_refused(struct payloads *payloads, enum outcome code, uint32_t n)
{
    metric_add(payloads->env->metrics, METRIC_peer_refused_total, clients_refusal_label(code), n);
}

/* Takes the body over. Its sender is not blamed: an honest one may be a block ahead. */
static void keep_aside(struct payloads *payloads, struct kept_bundle bundle)
{
    if (kept_aside_has(&payloads->kept_aside, &bundle.id))
        body_unref(&bundle.body);
    else
        count_refused(payloads, OUTCOME_UNKNOWN_ACTOR,
                      kept_aside_put(&payloads->kept_aside, &bundle));
}

/* ---- judged ---- */

/* The sender, by its number in the epoch in force: checks may outlast the epoch in which the
 * bundle came. VALIDATORS_MAX: it is no peer any more. */
static uint32_t sender_of(const struct payloads *payloads, const struct verify_job *job)
{
    return membership_index_of(payloads->roster->members, &job->origin);
}

static void admit(struct payloads *payloads, const struct verify_job *job)
{
    struct authority_refusal refusal = {.code = OUTCOME_APPLIED};

    /* Under older rules it is malformed, so a block that lists it never gets a vote. */
    if (job->bundle.is_large &&
        authority_parameters(replica_authority_now(payloads->replica))->rules_version <
            RULES_TRANSACTIONS) {
        count_refused(payloads, OUTCOME_UNKNOWN_TYPE, 1);
        return;
    }
    /* What a block lists is for that block's voters to judge, whatever we think of it now. */
    if (mempool_is_wanted(payloads->mempool, &job->id))
        job->body->was_refused =
            clients_judge(payloads->clients, &job->bundle.body) != OUTCOME_APPLIED ||
            debts_exceed(replica_debts(payloads->replica), &job->actor, DEBT_LIMIT_PEER,
                         clock_mono_ms());
    else
        refusal = clients_admit(payloads->clients, &job->bundle);
    if (refusal.code == OUTCOME_APPLIED) {
        uint32_t peer = sender_of(payloads, job);
        (void)clients_add(payloads->clients, job); /* busy: asked for if a block lists it */
        if (peer < VALIDATORS_MAX)
            mempool_note_holder(payloads->mempool, &job->id, peer);
    } else if (refusal.code == OUTCOME_UNKNOWN_ACTOR) {
        keep_aside(payloads, (struct kept_bundle){job->id, body_ref(job->body), job->origin});
    } else {
        count_refused(payloads, refusal.code, 1);
    }
}

void passed_on_verified(struct payloads *payloads, const struct verify_job *job)
{
    uint32_t peer = sender_of(payloads, job);

    if (job->verdict == BUNDLE_OK && mempool_seen(payloads->mempool, &job->id) == MEMPOOL_COMMITTED)
        commit_take(payloads->committer, &job->id, body_span(job->body));
    else if (job->verdict == BUNDLE_OK)
        admit(payloads, job);
    if (job->verdict == BUNDLE_OK || peer == VALIDATORS_MAX)
        return;
    bool is_forged = job->verdict == BUNDLE_BAD_SIGNATURE || job->verdict == BUNDLE_BAD_PROOF ||
                     job->verdict == BUNDLE_BAD_APPROVAL;
    if (is_forged)
        misbehaviour_bad_signature(payloads->misbehaviour, peer);
    peers_refuse(payloads->peers, peer, is_forged ? LABEL_bad_signature : LABEL_malformed,
                 bundle_verdict_text(job->verdict));
}

/* ---- arrived ---- */

/* It is here, or is being checked already: another validator was quicker. */
static bool is_known(struct payloads *payloads, const struct hash *id, struct span bytes)
{
    enum mempool_verdict seen = mempool_seen(payloads->mempool, id);

    if (seen == MEMPOOL_COMMITTED)
        commit_take(payloads->committer, id, bytes);
    if (seen != MEMPOOL_ADDED)
        return true;
    return verify_pool_has(payloads->verify_pool, id);
}

/* Takes the body over. */
static void check(struct payloads *payloads, struct kept_bundle bundle, const struct key *actor)
{
    struct verify_job job = {
        .id = bundle.id,
        .body = bundle.body,
        .origin = bundle.origin,
        .actor = *actor,
        .from = VERIFY_VALIDATOR,
        .is_listed = mempool_is_wanted(payloads->mempool, &bundle.id),
    };
    const struct mempool_item item = {
        .body = job.body, .origin = job.origin, .is_from_peer = true, .actor = job.actor};
    bool has_room = job.is_listed || mempool_judge_room(payloads->mempool, &item) == MEMPOOL_ADDED;

    if (has_room && verify_pool_submit(payloads->verify_pool, &job) == APM_OK)
        return;
    body_unref(&job.body);
    metric_add(payloads->env->metrics, METRIC_busy_total,
               has_room ? LABEL_rate : LABEL_origin_quota, 1);
}

/* Rights first: a bundle whose signer, nonce or approvers are of no use is not checked, unless a
 * block lists it. Takes the body over. */
static void sort(struct payloads *payloads, struct kept_bundle bundle,
                 const struct bundle_view *view)
{
    bool is_wanted = mempool_is_wanted(payloads->mempool, &bundle.id);
    bool is_costly = !is_wanted && bundle_has_many_approvals(view);
    enum outcome code = OUTCOME_APPLIED;

    if (!is_wanted)
        code = is_costly ? clients_admit(payloads->clients, view).code
                         : clients_judge(payloads->clients, &view->body);
    if (code == OUTCOME_UNKNOWN_ACTOR) {
        keep_aside(payloads, bundle);
    } else if (code == OUTCOME_APPLIED || (code == OUTCOME_EXPIRED && !is_costly)) {
        /* An expiry that is too far ahead may be right a moment later. */
        check(payloads, bundle, &view->body.actor);
    } else {
        if (code != OUTCOME_REPLAYED) /* usual: the block was quicker than the bundle */
            count_refused(payloads, code, 1);
        body_unref(&bundle.body);
    }
}

static void take(struct payloads *payloads, uint32_t peer, struct span bytes, const struct hash *id)
{
    struct bundle_view bundle;
    enum bundle_verdict verdict = bundle_skim(bytes, &payloads->roster->genesis->chain, &bundle);

    if (verdict != BUNDLE_OK) {
        peers_refuse(payloads->peers, peer, LABEL_malformed, bundle_verdict_text(verdict));
        return;
    }
    bundle.id = *id;
    if (bytes.size >= SPREAD_BYTES_MIN)
        line_tell_held(payloads->peers, UINT64_MAX, id);
    mempool_note_holder(payloads->mempool, &bundle.id, peer);
    if (!is_known(payloads, &bundle.id, bytes))
        sort(payloads,
             (struct kept_bundle){bundle.id, body_new(bytes),
                                  payloads->roster->members->cards[peer].key},
             &bundle);
}

void passed_on_arrived(struct payloads *payloads, uint32_t peer, const struct blobs *bundles)
{
    struct span group[GROUP_MAX];
    UNCLEARED struct hash ids[GROUP_MAX];
    size_t cursor = 0, n;

    payloads->bodies_ms = clock_mono_ms();
    do {
        for (n = 0; n < GROUP_MAX && blobs_next(bundles, &cursor, &group[n]);)
            n++;
        hash_many(span_of(nullptr, 0), group, n, ids);
        for (size_t i = 0; i < n; i++)
            take(payloads, peer, group[i], &ids[i]);
    } while (n == GROUP_MAX);
}

/* ---- kept aside ---- */

void passed_on_stop(struct payloads *payloads)
{
    kept_aside_release(&payloads->kept_aside);
}

/* Does a block wait for one of them? Its sender would not send it again for some seconds. */
static bool is_any_wanted(const struct payloads *payloads)
{
    const struct kept_aside *kept = &payloads->kept_aside;

    if (kept->n == 0 || mempool_size(payloads->mempool).wanted == 0)
        return false;
    for (uint32_t i = 0; i < kept->n; i++)
        if (mempool_is_wanted(payloads->mempool,
                              &kept->ring[(kept->first + i) % KEPT_ASIDE_MAX].id))
            return true;
    return false;
}

void passed_on_turn(struct payloads *payloads)
{
    struct kept_aside *kept = &payloads->kept_aside;

    if (kept->height == payloads->driver->view.executed_height && !is_any_wanted(payloads))
        return;
    kept->height = payloads->driver->view.executed_height;
    for (uint32_t n = kept->n; n > 0; n--) {
        struct kept_bundle bundle = kept_aside_take(kept);
        struct span bytes = body_span(bundle.body);
        struct bundle_view view;
        if (!is_known(payloads, &bundle.id, bytes) &&
            bundle_skim(bytes, &payloads->roster->genesis->chain, &view) == BUNDLE_OK)
            sort(payloads, bundle, &view);
        else
            body_unref(&bundle.body);
    }
}

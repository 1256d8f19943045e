#include "services/consensus/node.h"

#include "common/platform/os/clock.h"

static void count_refused(struct node *node, enum outcome code, uint32_t n)
{
    metric_add(node->env->metrics, METRIC_peer_refused_total, clients_refusal_label(code), n);
}

/* Takes the body over. Its sender is not blamed: an honest one may be a block ahead. */
static void keep_aside(struct node *node, struct kept_bundle bundle)
{
    if (kept_aside_has(&node->kept_aside, &bundle.id))
        body_unref(&bundle.body);
    else
        count_refused(node, OUTCOME_UNKNOWN_ACTOR, kept_aside_put(&node->kept_aside, &bundle));
}

/* ---- judged ---- */

/* Who passed it on, by its number in the epoch in force: checks may outlast the epoch in which the
 * bundle came. VALIDATORS_MAX: it is no peer any more. */
static uint32_t sender_of(const struct node *node, const struct verify_job *job)
{
    return membership_index_of(node->members, &job->origin);
}

static void admit(struct node *node, const struct verify_job *job)
{
    struct authority_refusal refusal = {.code = OUTCOME_APPLIED};

    /* What a block lists is for that block's voters to judge, whatever we think of it now. */
    if (mempool_is_wanted(node->mempool, &job->id))
        job->body->was_refused = clients_judge(node, &job->bundle.body) != OUTCOME_APPLIED ||
                                 debts_exceed(replica_debts(node->replica), &job->actor,
                                              DEBT_LIMIT_PEER, clock_mono_ms());
    else
        refusal = clients_admit(node, &job->bundle);
    if (refusal.code == OUTCOME_APPLIED) {
        uint32_t peer = sender_of(node, job);
        (void)clients_add(node, job); /* busy: asked for if a block lists it */
        if (peer < VALIDATORS_MAX)
            mempool_note_holder(node->mempool, &job->id, peer);
    } else if (refusal.code == OUTCOME_UNKNOWN_ACTOR) {
        keep_aside(node, (struct kept_bundle){job->id, body_ref(job->body), job->origin});
    } else {
        count_refused(node, refusal.code, 1);
    }
}

void passed_on_verified(struct node *node, const struct verify_job *job)
{
    uint32_t peer = sender_of(node, job);

    if (job->verdict == BUNDLE_OK && mempool_seen(node->mempool, &job->id) == MEMPOOL_COMMITTED)
        commit_take(node, &job->id, body_span(job->body));
    else if (job->verdict == BUNDLE_OK)
        admit(node, job);
    if (job->verdict == BUNDLE_OK || peer == VALIDATORS_MAX)
        return;
    bool is_forged = job->verdict == BUNDLE_BAD_SIGNATURE || job->verdict == BUNDLE_BAD_PROOF ||
                     job->verdict == BUNDLE_BAD_APPROVAL;
    if (is_forged)
        misbehaviour_bad_signature(node, peer);
    peer_refuse(node, peer, is_forged ? LABEL_bad_signature : LABEL_malformed,
                bundle_verdict_text(job->verdict));
}

/* ---- arrived ---- */

/* It is here, or is being checked already: another validator was quicker. */
static bool is_known(struct node *node, const struct hash *id, struct span bytes)
{
    enum mempool_verdict seen = mempool_seen(node->mempool, id);

    if (seen == MEMPOOL_COMMITTED)
        commit_take(node, id, bytes);
    if (seen != MEMPOOL_ADDED)
        return true;
    return verify_pool_has(node->verify_pool, id);
}

/* Takes the body over. */
static void check(struct node *node, struct kept_bundle bundle, const struct key *actor)
{
    struct verify_job job = {
        .id = bundle.id,
        .body = bundle.body,
        .origin = bundle.origin,
        .actor = *actor,
        .from = VERIFY_VALIDATOR,
        .is_listed = mempool_is_wanted(node->mempool, &bundle.id),
    };
    const struct mempool_item item = {
        .body = job.body, .origin = job.origin, .is_from_peer = true, .actor = job.actor};
    bool has_room = job.is_listed || mempool_judge_room(node->mempool, &item) == MEMPOOL_ADDED;

    if (has_room && verify_pool_submit(node->verify_pool, &job) == APM_OK)
        return;
    body_unref(&job.body);
    metric_add(node->env->metrics, METRIC_busy_total, has_room ? LABEL_rate : LABEL_origin_quota,
               1);
}

/* Rights first: a bundle whose signer, nonce or approvers are of no use is not checked, unless a
 * block lists it. Takes the body over. */
static void sort(struct node *node, struct kept_bundle bundle, const struct bundle_view *view)
{
    bool is_wanted = mempool_is_wanted(node->mempool, &bundle.id);
    bool is_costly = !is_wanted && bundle_has_many_approvals(view);
    enum outcome code = OUTCOME_APPLIED;

    if (!is_wanted)
        code = is_costly ? clients_admit(node, view).code : clients_judge(node, &view->body);
    if (code == OUTCOME_UNKNOWN_ACTOR) {
        keep_aside(node, bundle);
    } else if (code == OUTCOME_APPLIED || (code == OUTCOME_EXPIRED && !is_costly)) {
        /* An expiry that is too far ahead may be right a moment later. */
        check(node, bundle, &view->body.actor);
    } else {
        if (code != OUTCOME_REPLAYED) /* usual: the block was quicker than the bundle */
            count_refused(node, code, 1);
        body_unref(&bundle.body);
    }
}

void passed_on_arrived(struct node *node, uint32_t peer, struct span bytes)
{
    struct bundle_view bundle;
    enum bundle_verdict verdict = bundle_peek(bytes, &node->genesis->chain, &bundle);

    if (verdict != BUNDLE_OK) {
        peer_refuse(node, peer, LABEL_malformed, bundle_verdict_text(verdict));
        return;
    }
    mempool_note_holder(node->mempool, &bundle.id, peer);
    if (!is_known(node, &bundle.id, bytes))
        sort(node, (struct kept_bundle){bundle.id, body_new(bytes), node->members->cards[peer].key},
             &bundle);
}

/* ---- kept aside ---- */

/* Does a block wait for one of them? Its sender would not send it again for some seconds. */
static bool is_any_wanted(const struct node *node)
{
    const struct kept_aside *kept = &node->kept_aside;

    if (kept->n == 0 || mempool_size(node->mempool).wanted == 0)
        return false;
    for (uint32_t i = 0; i < kept->n; i++)
        if (mempool_is_wanted(node->mempool, &kept->ring[(kept->first + i) % KEPT_ASIDE_MAX].id))
            return true;
    return false;
}

void passed_on_turn(struct node *node)
{
    struct kept_aside *kept = &node->kept_aside;

    if (kept->height == node->view.executed_height && !is_any_wanted(node))
        return;
    kept->height = node->view.executed_height;
    for (uint32_t n = kept->n; n > 0; n--) {
        struct kept_bundle bundle = kept_aside_take(kept);
        struct span bytes = body_span(bundle.body);
        struct bundle_view view;
        if (!is_known(node, &bundle.id, bytes) &&
            bundle_skim(bytes, &node->genesis->chain, &view) == BUNDLE_OK)
            sort(node, bundle, &view);
        else
            body_unref(&bundle.body);
    }
}

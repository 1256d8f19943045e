/* Votes for operators: counted when they arrive, reported as missed when it is too late for them,
 * and shown for each of the last blocks. */
#include "services/consensus/status/queries.h"

#include "common/platform/os/clock.h"

/* A validator may sign any rank it likes, so only ranks near ours count. */
static bool is_near(const struct node *node, struct rank rank)
{
    const struct core_view *view = &node->view;
    bool is_known = rank_cmp(rank, view->high_qc) <= 0;

    return rank.epoch == view->term.epoch && rank.term <= view->term.term + 1 &&
           (is_known || rank.term > view->high_qc.term || rank.seq <= view->high_qc.seq + 4);
}

void votes_saw(struct node *node, struct rank rank, uint64_t voter)
{
    if (voter >= node->members->n || !is_near(node, rank))
        return;
    vote_strip_saw(&node->strip, rank, (uint32_t)voter);
    node->watch.peers[voter].voted_ms = clock_mono_ms();
    node->watch.peers[voter].n_unvoted = 0;
}

/* One that was away, or is catching up, may begin anew. So may all if we are catching up. */
static void count_unvoted(struct node *node)
{
    uint64_t now_ms = clock_mono_ms();
    bool is_here = node_duty(node) == DUTY_WORKS;

    for (uint32_t i = 0; i < node->members->n; i++) {
        struct watched_peer *peer = &node->watch.peers[i];
        bool seems_to_work = is_here && (i == node->self || peer->duty == DUTY_WORKS) &&
                             now_ms < peer->worked_ms + node_idle_ms(node);
        peer->n_unvoted = seems_to_work ? peer->n_unvoted + 1 : 0;
    }
}

static void count_missed(struct node *node, const struct strip_block *block)
{
    if (block == NULL || block->voters == 0)
        return;
    for (uint32_t i = 0; i < node->members->n; i++) {
        if (block->voters & (UINT64_C(1) << i))
            continue;
        node->n_missed[i]++;
        metric_add_at(node->env->metrics, METRIC_vote_missing_total, i, 1);
    }
}

void votes_committed(struct node *node, const struct wire_header *header,
                     const struct commit_proof *proof)
{
    struct strip_block block = {
        .height = header->height, .rank = header->rank, .author = (uint32_t)header->author};

    if (proof != NULL)
        block.voters = proof->is_child_qc ? proof->qc.signers : proof->cc.signers;
    vote_strip_commit(&node->strip, &block);
    count_missed(node, vote_strip_settled(&node->strip));
    /* An old block was fetched, as after a repair: its votes were sent long ago. */
    if (clock_wall_ms() < header->time_ms + node_silence_ms(node))
        count_unvoted(node);
}

static json_t *row_json(const struct node *node, uint32_t validator)
{
    char votes[VOTE_STRIP_HEIGHTS + 1];
    uint32_t n = vote_strip_n(&node->strip);

    for (uint32_t i = 0; i < n; i++) {
        uint64_t voters = vote_strip_at(&node->strip, i)->voters;
        bool has_voted = voters & (UINT64_C(1) << validator);
        votes[i] = voters == 0 ? ' ' : has_voted ? 'x' : '.';
    }
    votes[n] = 0;
    return json_pack("{s:s,s:s}", "id", node_name_of(node, validator), "votes", votes);
}

enum apm_err query_votes(void *state, struct span args, struct buf *ret_body)
{
    const struct node *node = state;
    uint32_t n = vote_strip_n(&node->strip);
    json_t *terms = json_array(), *authors = json_array(), *rows = json_array();

    (void)args;
    for (uint32_t i = 0; i < n; i++) {
        const struct strip_block *block = vote_strip_at(&node->strip, i);
        json_array_append_new(terms, json_integer((json_int_t)block->rank.term));
        json_array_append_new(authors, json_integer(block->author));
    }
    for (uint32_t i = 0; i < node->members->n; i++)
        json_array_append_new(rows, row_json(node, i));
    uint64_t first = n > 0 ? vote_strip_at(&node->strip, 0)->height : 0;
    return admin_body(json_pack("{s:I,s:o,s:o,s:o}", "first_height", (json_int_t)first, "terms",
                                terms, "authors", authors, "validators", rows),
                      ret_body);
}

/* Votes for operators: counted when they arrive, reported as missed when it is too late for them,
 * and shown for each of the last blocks. */
#include "services/consensus/status/status.h"

#include "services/consensus/query/query.h"

/* A validator may sign any rank it likes, so only ranks near ours count. */
static bool is_near(const struct status *status, struct rank rank)
{
    const struct core_view *view = &status->driver->view;
    bool is_known = rank_cmp(rank, view->high_qc) <= 0;

    return rank.epoch == view->term.epoch && rank.term <= view->term.term + 1 &&
           (is_known || rank.term > view->high_qc.term || rank.seq <= view->high_qc.seq + 4);
}

void votes_enter_epoch(struct status *status)
{
    status->strip = (struct vote_strip){.n = 0};
}

void votes_saw(struct status *status, struct rank rank, uint64_t voter)
{
    if (voter >= status->roster->members->n || !is_near(status, rank))
        return;
    vote_strip_saw(&status->strip, rank, (uint32_t)voter);
    peers_saw_vote(status->peers, (uint32_t)voter);
}

static void count_missed(struct status *status, const struct strip_block *block)
{
    if (block == nullptr || block->voters == 0)
        return;
    for (uint32_t i = 0; i < status->roster->members->n; i++) {
        if (block->voters & (UINT64_C(1) << i))
            continue;
        peers_count_missed(status->peers, i);
    }
}

void votes_committed(struct status *status, const struct wire_header *header,
                     const struct commit_proof *proof)
{
    struct strip_block block = {
        .height = header->height, .rank = header->rank, .author = (uint32_t)header->author};

    if (proof != nullptr)
        block.voters = proof->is_child_qc ? proof->qc.signers : proof->cc.signers;
    vote_strip_commit(&status->strip, &block);
    count_missed(status, vote_strip_settled(&status->strip));
    /* An old block was fetched, as after a repair: its votes were sent long ago. */
    if (driver_now_ms(status->driver) < header->time_ms + peers_silence_ms(status->peers))
        peers_count_unvoted(status->peers, status_duty(status) == DUTY_WORKS);
}

static json_t *row_json(const struct status *status, uint32_t validator)
{
    char votes[VOTE_STRIP_HEIGHTS + 1];
    uint32_t n = vote_strip_n(&status->strip);

    for (uint32_t i = 0; i < n; i++) {
        uint64_t voters = vote_strip_at(&status->strip, i)->voters;
        bool has_voted = voters & (UINT64_C(1) << validator);
        votes[i] = voters == 0 ? ' ' : has_voted ? 'x' : '.';
    }
    votes[n] = 0;
    return json_pack("{s:s,s:s}", "id", roster_name_of(status->roster, validator), "votes", votes);
}

enum apm_err query_votes(const struct status *status, struct query_args *, struct buf *ret_body)
{
    uint32_t n = vote_strip_n(&status->strip);
    json_t *terms = json_array(), *authors = json_array(), *rows = json_array();

    for (uint32_t i = 0; i < n; i++) {
        const struct strip_block *block = vote_strip_at(&status->strip, i);
        json_array_append_new(terms, json_integer((json_int_t)block->rank.term));
        json_array_append_new(authors, json_integer(block->author));
    }
    for (uint32_t i = 0; i < status->roster->members->n; i++)
        json_array_append_new(rows, row_json(status, i));
    uint64_t first = n > 0 ? vote_strip_at(&status->strip, 0)->height : 0;
    return admin_body(json_pack("{s:I,s:o,s:o,s:o}", "first_height", (json_int_t)first, "terms",
                                terms, "authors", authors, "validators", rows),
                      ret_body);
}

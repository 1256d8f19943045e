/* Votes for operators: counted when they arrive, reported as missed when it is too late for them,
 * and shown for each of the last blocks. */
#include "services/consensus/status/status.h"

#include "common/platform/os/clock.h"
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
    status->last_voters = 0;
}

void votes_saw(struct status *status, struct rank rank, uint64_t voter)
{
    if (voter >= status->roster->members->n || !is_near(status, rank))
        return;
    vote_strip_saw(&status->strip, rank, (uint32_t)voter);
    peers_saw_vote(status->peers, (uint32_t)voter);
}

/* A distant validator may send only commit votes, because the others are done before it has judged
 * a block. But so does one that refuses every block, and only it can tell the difference. */
void votes_sent_commit_vote(struct status *status, struct rank rank)
{
    if (status->refused_ms == 0 ||
        clock_mono_ms() >= status->refused_ms + peers_idle_ms(status->peers))
        votes_saw(status, rank, status->roster->self);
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
    const uint64_t now_ms = driver_now_ms(status->driver);
    const uint64_t age_ms = now_ms - min_u64(now_ms, header->time_ms);
    const bool is_recent =
        age_ms < min_u64(TIME_BEHIND_MAX_MS, clock_mono_ms() - status->started_ms);
    status->last_voters = is_recent ? core_high_qc(status->driver->core)->signers : 0;
    if (age_ms < peers_silence_ms(status->peers)) {
        const enum duty duty = status_duty(status);
        peers_count_unvoted(status->peers, block.author,
                            duty == DUTY_WORKS || duty == DUTY_CASTS_NO_VOTES);
    }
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

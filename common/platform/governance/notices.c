#include "common/platform/governance/notices.h"

#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/outcome.h"

constexpr unsigned MEMORY_MS = 604800000; /* a week */
#define WITHDRAWAL_NAME_BYTES (sizeof(struct hash_text) + ID_BYTES_MAX)

static void remove_notice(struct board *board, uint32_t at)
{
    proposal_destroy(&board->list[at].proposal);
    board->n--;
    memmove(&board->list[at], &board->list[at + 1], (board->n - at) * sizeof(board->list[0]));
}

static bool is_finished(const struct board *board, const struct notice *notice, uint64_t now_ms)
{
    return notice->is_withdrawn || now_ms >= notice->proposal->expires_at_ms ||
           notice->proposal->void_cause != OUTCOME_APPLIED ||
           board_is_over(board, notice->proposal);
}

/* ret_spare: the oldest of the author's that is finished; board->n: none is. */
static uint32_t count_share(const struct board *board, const char *author, uint64_t now_ms,
                            uint32_t *ret_spare)
{
    uint32_t n = 0;

    *ret_spare = board->n;
    for (uint32_t i = board->n; i-- > 0;) {
        if (strcmp(board->list[i].author, author) != 0)
            continue;
        if (is_finished(board, &board->list[i], now_ms))
            *ret_spare = i;
        n++;
    }
    return n;
}

bool notices_have_room(const struct board *board, const char *author, uint64_t now_ms)
{
    uint32_t spare;

    return count_share(board, author, now_ms, &spare) < BOARD_SHARE || spare < board->n;
}

/* Only validators are authors, so their shares fit into the board. */
static void make_room(struct board *board, const char *author, uint64_t now_ms)
{
    uint32_t spare;

    if (count_share(board, author, now_ms, &spare) >= BOARD_SHARE)
        remove_notice(board, spare);
}

/* Only the node that proposed it can withdraw it. */
static void name_withdrawal(const struct hash *content, const char *author,
                            char out[WITHDRAWAL_NAME_BYTES])
{
    (void)snprintf(out, WITHDRAWAL_NAME_BYTES, "%s%s", hash_to_text(content).text, author);
}

/* With the approvals of those who have a say now. */
static struct notice *add_notice(struct board *board, const struct proposal *copy,
                                 const json_t *record, uint64_t now_ms)
{
    struct error_detail ignored;
    struct notice notice = {0};
    char name[WITHDRAWAL_NAME_BYTES];

    if (!notices_have_room(board, json_text(record, "author"), now_ms) ||
        proposal_again(copy, &board->electors, &notice.proposal, &ignored) != APM_OK)
        return nullptr;
    board_judge(board, notice.proposal);
    notice.refusal = notice.proposal->void_cause;
    (void)snprintf(notice.author, sizeof(notice.author), "%s", json_text(record, "author"));
    name_withdrawal(&copy->content, notice.author, name);
    notice.is_withdrawn = json_flag(board->withdrawals, name);
    make_room(board, notice.author, now_ms);
    board->list[board->n] = notice;
    return &board->list[board->n++];
}

/* Records whose author is no longer a validator are ignored. The proposal stays if another
 * validator has published it too. */
static bool is_by_validator(const struct board *board, const json_t *record)
{
    for (uint32_t i = 0; i < board->electors.n_validators; i++)
        if (strcmp(board->electors.ids[i], json_text(record, "author")) == 0)
            return true;
    return false;
}

/* The cluster refuses approvals that are good for longer: nobody may rely on such a proposal. */
static bool is_timely(const struct proposal *proposal, uint64_t now_ms)
{
    return proposal->expires_at_ms <= now_ms + APPROVAL_LIFE_MAX_MS &&
           now_ms < proposal->expires_at_ms + MEMORY_MS;
}

/* By hybrid clocks, who has seen a record stamps the next one later. */
static void note_last(struct notice *notice, const json_t *record)
{
    struct observation_place place = {.seq = json_u64(record, "seq")};
    uint64_t time_ms = json_u64(record, "time_ms");

    if (!json_field_hex(record, "feed", sizeof(place.feed), place.feed.b) ||
        time_ms < notice->last_ms)
        return;
    int order = memcmp(place.feed.b, notice->last.feed.b, sizeof(place.feed));
    if (time_ms == notice->last_ms && (order < 0 || (order == 0 && place.seq < notice->last.seq)))
        return;
    notice->last = place;
    notice->last_ms = time_ms;
}

void notices_take_proposal(struct board *board, const json_t *record, uint64_t now_ms)
{
    struct error_detail ignored;
    struct proposal *copy = nullptr;

    if (!is_by_validator(board, record) ||
        proposal_from_json(json_object_get(record, "payload"), &copy, &ignored) != APM_OK)
        return;
    if (hash_eq(&copy->chain, &board->chain) && is_timely(copy, now_ms)) {
        struct notice *notice = board_notice(board, &copy->content);
        if (notice == nullptr) {
            notice = add_notice(board, copy, record, now_ms);
        } else if (strcmp(notice->author, json_text(record, "author")) != 0) {
            notice->is_shared = true;
            notice->is_withdrawn = false;
        }
        if (notice != nullptr) {
            proposal_merge(notice->proposal, copy);
            note_last(notice, record);
        }
    }
    proposal_destroy(&copy);
}

void notices_take_withdrawal(struct board *board, const json_t *record, uint64_t)
{
    struct hash content;
    char name[WITHDRAWAL_NAME_BYTES];

    if (!json_field_hex(record, "id", sizeof(content), content.b))
        return;
    if (board->withdrawals == nullptr)
        board->withdrawals = json_object();
    name_withdrawal(&content, json_text(record, "author"), name);
    (void)json_object_set_new(board->withdrawals, name, json_true());
}

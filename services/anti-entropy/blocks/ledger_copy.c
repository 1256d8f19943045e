#include "services/anti-entropy/blocks/ledger_copy.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/admin_json.h"
#include "common/pure/base/hash.h"
#include "common/pure/fetch/planner.h"
#include "services/anti-entropy/core/range_check.h"

/* Requests of block_fetcher.c count from 1 on and never come so far. */
constexpr uint64_t FIRST_REQUEST = UINT64_C(1) << 62;

static void answer(struct copy_checker *checker, uint64_t ticket, enum apm_err err, json_t *body)
{
    struct buf text;

    buf_init(&text, KIB);
    if (admin_body(body, &text) != APM_OK)
        err = APM_ERR_TOO_LARGE;
    admin_answer(checker->env->admin, ticket, err, buf_span(&text));
    buf_release(&text);
}

/* `fault`: why the peer gave no more; empty: it may have more. */
static void finish(struct copy_checker *checker, uint64_t height, const char *fault)
{
    struct ledger_copy *copy = &checker->copy;
    struct hash_text last = hash_to_text(&copy->last);

    copy->is_active = false;
    answer(checker, copy->ticket, APM_OK,
           json_pack("{s:I, s:s, s:s, s:b}", "height", (json_int_t)height, "last", last.text,
                     "fault", fault, "is_pruned", copy->is_pruned));
}

static bool is_awaited(const struct ledger_copy *copy, uint32_t from, uint64_t request)
{
    return copy->is_active && from == copy->peer && request == FIRST_REQUEST + copy->n_asked;
}

bool ledger_copy_take_floor(struct copy_checker *checker, uint32_t from,
                            const struct wire_pruned *pruned)
{
    if (is_awaited(&checker->copy, from, pruned->request)) {
        checker->copy.is_pruned = true;
        finish(checker, checker->copy.from - 1, "has pruned it");
    }
    return pruned->request >= FIRST_REQUEST;
}

bool ledger_copy_take(struct copy_checker *checker, uint32_t from, const struct wire_range *range)
{
    struct ledger_copy *copy = &checker->copy;

    if (range->request < FIRST_REQUEST)
        return false;
    if (!is_awaited(copy, from, range->request))
        return true; /* too late */
    uint64_t height =
        range_intact(&checker->roster->members.members.set, range, copy->from, &copy->last);
    finish(checker, height,
           height >= copy->from   ? ""
           : range->blocks.n == 0 ? "lacks it or is being repaired"
                                  : "has it damaged too");
    return true;
}

static const char *read_question(const struct copy_checker *checker, struct span args,
                                 struct ledger_copy *ret_copy)
{
    char peer[ID_BYTES_MAX + 1];
    json_t *json = admin_args(args);
    bool is_complete = json_field_text(json, "peer", peer, sizeof(peer)) &&
                       json_field_u64(json, "from", INT64_MAX, &ret_copy->from) &&
                       ret_copy->from > 0 &&
                       json_field_hex(json, "last", sizeof(ret_copy->last), ret_copy->last.b);

    json_decref(json);
    if (!is_complete)
        return "say a peer, a height and the block before it";
    ret_copy->peer = feed_roster_index_of(checker->roster, log_text(peer));
    if (ret_copy->peer == checker->roster->members.members.n ||
        ret_copy->peer == checker->roster->self)
        return "the peer is no other validator";
    return checker->copy.is_active ? "another question is under way: try again shortly" : nullptr;
}

void ledger_copy_begin(struct copy_checker *checker, uint64_t ticket, struct span args)
{
    struct ledger_copy copy = {
        .is_active = true, .ticket = ticket, .n_asked = checker->copy.n_asked + 1};
    const char *why = read_question(checker, args, &copy);

    if (why != nullptr) {
        answer(checker, ticket, checker->copy.is_active ? APM_ERR_BUSY : APM_ERR_BAD_INPUT,
               json_pack("{s:s}", "message", why));
        return;
    }
    copy.deadline_ms = clock_mono_ms() + LEDGER_COPY_ANSWER_MS;
    checker->copy = copy;
    const struct wire_range_request request = {
        .request = FIRST_REQUEST + copy.n_asked,
        .from_height = copy.from,
        .max_blocks = RANGE_ASKED,
    };
    if (!data_peers_send(checker->peers, copy.peer, WIRE_range_request, &request))
        finish(checker, copy.from - 1, "is not connected");
}

uint64_t ledger_copy_deadline_ms(const struct copy_checker *checker)
{
    return checker->copy.is_active ? checker->copy.deadline_ms : CLOCK_NEVER;
}

void ledger_copy_turn(struct copy_checker *checker, uint64_t now_ms)
{
    if (checker->copy.is_active && now_ms >= checker->copy.deadline_ms)
        finish(checker, checker->copy.from - 1, "does not answer");
}
